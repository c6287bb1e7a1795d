#include "io/recording/workers.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "core/base/hash.h"
#include "io/recording/response_codec.h"
#include "io/results.h"

namespace io::recording::inline lockstep_internal {

namespace {

// Records each result of a job. A replay must produce the same one.
class Results final : public io::ResultVisitor {
 public:
  Results(Log& log, std::uint64_t queue) : log_(log), queue_(queue) {}
  void visit(bool& found) override { compare(found); }
  void visit(std::uint64_t& found) override { compare(found); }
  void visit(base::Status& found) override { compare(found); }
  void visit(base::Result<bool>& found) override { compare(found); }

 private:
  template <typename T>
  void compare(T& found) {
    const std::string bytes = to_bytes(found);
    const std::optional<Response> kept = log_.exchange({Entry::found, queue_}, [&] { return Response{0, bytes}; });
    if (kept && kept->bytes != bytes) log_.differ("a job's result differs from the recording");
  }

  Log& log_;
  const std::uint64_t queue_;
};

}  // namespace

class Workers::Queue final : public io::WorkQueue {
 public:
  Queue(Workers& workers, std::string_view owner) : workers_(workers), context_(workers.context_), id_(context_.take_object()) {
    strand_.id = id_;
    // Jobs of several threads share SQLite's generator, so the bytes of their files are a matter of timing.
    strand_.keeps_content = context_.is_complete && context_.redaction == nullptr;
    context_.log.record_call({Entry::open_queue, id_, base::hash64(owner)});
    if (context_.inner != nullptr) below_ = context_.inner->workers.open_queue(owner);
    workers_.queues_[id_] = this;
  }
  ~Queue() override { workers_.queues_.erase(id_); }

  void submit(io::Job& job) override {
    unfinished_.push_back(std::make_unique<Work>(*this, job));
    if (below_ != nullptr) below_->submit(*unfinished_.back());
  }

  // During a replay, runs the oldest job that has not run yet. Returns false if there is none.
  bool run() {
    const auto next = std::find_if(unfinished_.begin(), unfinished_.end(), [](const auto& work) { return !work->has_run; });
    if (next == unfinished_.end()) return false;
    Work* const work = next->get();
    if (context_.stacks == nullptr) work->run();
    else context_.stacks->start(id_, [work] { work->run(); });
    return true;
  }
  // The job's callback may destroy the queue.
  bool finish() {
    if (unfinished_.empty() || !unfinished_.front()->has_run) return false;
    const std::unique_ptr<Work> kept = std::move(unfinished_.front());
    unfinished_.pop_front();
    Results results(context_.log, id_);
    kept->job.visit_results(results);
    kept->job.finished();
    return true;
  }

 private:
  struct Work final : io::Job {
    Work(Queue& in, io::Job& of) : queue(in), job(of) {}
    void run() override {
      queue.context_.log.run_on(queue.strand_, [this] { job.run(); });
      has_run = true;
    }
    void finished() override {
      queue.workers_.loop_.input(Entry::job_finished, queue.id_);
      static_cast<void>(queue.finish());
    }
    Queue& queue;
    io::Job& job;
    bool has_run = false;
  };

  Workers& workers_;
  Context& context_;
  const std::uint64_t id_;
  Strand strand_;                                 // used by the running job
  std::deque<std::unique_ptr<Work>> unfinished_;  // used by the loop
  std::unique_ptr<io::WorkQueue> below_;
};

class Workers::Call final : public io::ExternalCall, private io::ExternalCallListener {
 public:
  Call(Workers& workers, io::ExternalCallListener& listener) : workers_(workers), listener_(listener), id_(workers.context_.take_object()) {
    workers_.calls_[id_] = this;
  }
  ~Call() override { workers_.calls_.erase(id_); }

  bool start(std::function<std::string()> function) {
    const auto start_below = [&] {
      below_ = workers_.context_.inner->workers.call(std::move(function), *this);
      return below_ != nullptr;
    };
    return workers_.context_.log.number({Entry::open_queue, id_}, start_below) != 0;
  }
  // The listener may destroy the call.
  void finish(std::string result) {
    workers_.calls_.erase(id_);
    listener_.on_returned(std::move(result));
  }

 private:
  void on_returned(std::string result) override {
    workers_.loop_.input(Entry::job_finished, id_, result);
    finish(std::move(result));
  }

  Workers& workers_;
  io::ExternalCallListener& listener_;
  const std::uint64_t id_;
  std::unique_ptr<io::ExternalCall> below_;
};

std::unique_ptr<io::ExternalCall> Workers::call(std::function<std::string()> function, io::ExternalCallListener& listener) {
  auto call = std::make_unique<Call>(*this, listener);
  if (!call->start(std::move(function))) return nullptr;
  return call;
}

std::unique_ptr<io::WorkQueue> Workers::open_queue(std::string_view owner) { return std::make_unique<Queue>(*this, owner); }

bool Workers::run(std::uint64_t queue) {
  const auto found = queues_.find(queue);
  return found != queues_.end() && found->second->run();
}

bool Workers::finish(std::uint64_t queue, std::string_view result) {
  if (const auto call = calls_.find(queue); call != calls_.end()) {
    call->second->finish(std::string(result));
    return true;
  }
  const auto found = queues_.find(queue);
  return found != queues_.end() && found->second->finish();
}

}  // namespace io::recording
