// apps/examples/queue/queue.h: a replicated job queue with visibility timeouts.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include <lockstep/service.h>

#include "jobs.pb.h"

namespace jobs {

class Queue : public lockstep::Service {
 public:
  Queue() : Service("jobs.Queue") {
    method("Put", &Queue::put);
    method("Take", &Queue::take);
    method("Ack", &Queue::ack);
    method("Size", &Queue::size);
    gauge("jobs_ready", "Jobs that wait for a worker.", [this] { return ready_.size(); });
  }

 private:
  friend struct QueueSimulation;  // its checks read the tables
  using Id = std::uint64_t;

  PutResponse put(lockstep::Write& at, const PutRequest& request) {
    Job job;
    job.set_body(request.body());
    jobs_.put(at.index, job);
    ready_.insert(at.index);
    PutResponse response;
    response.set_id(at.index);
    return response;
  }

  lockstep::OrWait<TakeResponse> take(lockstep::Write& at, const TakeRequest& request) {
    const std::optional<Id> id = ready_.pop_first();
    if (!id) return at.wait();
    Job job = jobs_.get(*id).value();
    job.set_attempts(job.attempts() + 1);
    jobs_.put(*id, job);
    const std::uint32_t timeout_ms = request.visibility_timeout_ms() > 0 ? request.visibility_timeout_ms() : 30'000;
    taken_.set(*id, at.now + std::chrono::milliseconds(timeout_ms));
    TakeResponse response;
    response.set_id(*id);
    response.set_body(job.body());
    response.set_attempt(job.attempts());
    return response;
  }

  lockstep::Result<AckResponse> ack(lockstep::Write& /*at*/, const AckRequest& request) {
    const std::optional<Job> job = jobs_.get(request.id());
    if (!job) return lockstep::Error{lockstep::Code::not_found, "there is no job " + std::to_string(request.id())};
    if (job->attempts() != request.attempt() || !taken_.cancel(request.id())) {
      return lockstep::Error{lockstep::Code::failed_precondition, "this attempt has timed out"};
    }
    jobs_.erase(request.id());
    return {};
  }

  SizeResponse size(const SizeRequest& /*request*/) const {
    SizeResponse response;
    response.set_ready(ready_.size());
    response.set_taken(taken_.size());
    return response;
  }

  void make_ready(lockstep::Write& /*at*/, Id id) { ready_.insert(id); }

  lockstep::Table<Id, Job> jobs_{this, "jobs"};
  lockstep::Set<Id> ready_{this, "ready"};
  lockstep::Timers<Id> taken_{this, "taken", &Queue::make_ready};
};

}  // namespace jobs
