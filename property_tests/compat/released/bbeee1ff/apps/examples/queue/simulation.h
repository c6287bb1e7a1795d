// apps/examples/queue/simulation.h: the job queue's workload, checks and model.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>

#include <lockstep/simulation.h>

#include "apps/examples/queue/queue.h"

namespace jobs {

// A job is taken exactly while it has a timer.
class Model : public lockstep::Service {
 public:
  Model() : Service("jobs.Queue") {
    method("Put", &Model::put);
    method("Take", &Model::take);
    method("Ack", &Model::ack);
  }

 private:
  PutResponse put(lockstep::Write& at, const PutRequest& request) {
    jobs_[at.index].set_id(at.index);
    jobs_[at.index].set_body(request.body());
    PutResponse response;
    response.set_id(at.index);
    return response;
  }
  lockstep::OrWait<TakeResponse> take(lockstep::Write& at, const TakeRequest& request) {
    const auto job = std::find_if(jobs_.begin(), jobs_.end(), [this](const auto& one) { return !taken_.contains(one.first); });
    if (job == jobs_.end()) return lockstep::Wait();
    taken_.set(job->first, at.now + std::chrono::milliseconds(request.visibility_timeout_ms()));
    job->second.set_attempt(job->second.attempt() + 1);
    return job->second;
  }
  lockstep::Result<AckResponse> ack(lockstep::Write& /*at*/, const AckRequest& request) {
    if (!jobs_.contains(request.id())) return lockstep::Error{lockstep::Code::not_found, ""};
    const bool is_current = jobs_[request.id()].attempt() == request.attempt();
    if (!is_current || !taken_.cancel(request.id())) return lockstep::Error{lockstep::Code::failed_precondition, ""};
    jobs_.erase(request.id());
    return {};
  }

  std::map<std::uint64_t, TakeResponse> jobs_;
  lockstep::Timers<std::uint64_t> taken_{this, "taken", [](Model&, lockstep::Write&, std::uint64_t) {}};
};

struct QueueSimulation : lockstep::Simulation<Queue> {
  QueueSimulation() {
    action("put", 4, [](lockstep::TestClient& client) {
      PutRequest put;
      put.set_body(client.unique().append(client.chance(5) ? 3000 : 0, '.'));
      static_cast<void>(client.call<PutResponse>("Put", put));
    });
    action("work", 6, work);
    action("size", 2, [](lockstep::TestClient& client) { static_cast<void>(client.call<SizeResponse>("Size", SizeRequest())); });
    model<Model>();
    always("each job is ready or taken",
           [](const Queue& queue) { return queue.jobs_.size() == queue.ready_.size() + queue.taken_.size(); });
    eventually("abandoned jobs return", [](const Queue& queue) { return queue.ready_.size() == queue.jobs_.size(); });
    sometimes("an acknowledgement is late");
  }

  // Most workers acknowledge at once, some around the end of the visibility timeout, and some never.
  static void work(lockstep::TestClient& client) {
    TakeRequest take;
    take.set_visibility_timeout_ms(client.between(1U, client.pick({50U, 4000U})));
    const lockstep::Result<TakeResponse> job = client.call<TakeResponse>("Take", take);
    if (!job || client.chance(15)) return;
    if (client.chance(25)) client.sleep(std::chrono::milliseconds(take.visibility_timeout_ms() * client.between(90U, 150U) / 100));
    AckRequest ack;
    ack.set_id(job->id());
    ack.set_attempt(job->attempt());
    if (!client.call<AckResponse>("Ack", ack) && !client.is_unknown()) client.reached("an acknowledgement is late");
  }
};

}  // namespace jobs
