#include "io/real/workers.h"

#include <sys/epoll.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstddef>
#include <utility>

#include "core/base/assert.h"
#include "io/real/thread.h"

namespace io::real::inline lockstep_internal {

namespace {

std::atomic<std::size_t> running_call_count = 0;

// For one call in a process of our own.
Guest owners_context() {
  Guest context;
  sigemptyset(&context.call_mask);
  ++running_call_count;
  context.call_token = std::shared_ptr<void>(&running_call_count, [](void* /*count*/) { --running_call_count; });
  return context;
}

}  // namespace

bool has_running_calls() { return running_call_count > 0; }

class RealWorkers::Call final : public ExternalCall {
 public:
  Call(RealWorkers& workers, std::uint64_t number) : workers_(workers), number_(number) {}
  ~Call() override { workers_.calls_.erase(number_); }

 private:
  RealWorkers& workers_;
  const std::uint64_t number_;
};

class RealWorkQueue final : public io::WorkQueue {
 public:
  RealWorkQueue(RealWorkers& workers, std::string_view owner) : workers_(workers) {
    workers_.queues_.push_back(this);
    thread_ = start_thread(owner, [this] { run(); });
  }
  ~RealWorkQueue() override {
    ASSERT(unfinished_ == 0 || workers_.abandoned_);
    stop();
    std::erase(workers_.queues_, this);
  }

  void submit(Job& job) override {
    if (workers_.abandoned_) return;
    ++unfinished_;
    if (gathered_.empty()) workers_.loop_.at_hand_off(hook_);
    gathered_.push_back(&job);
  }

  // Waits for the job that is running; those behind it are dropped.
  void stop() {
    jobs_.close();
    if (thread_.joinable()) thread_.join();
    hook_.cancel();
  }

  void finish(Job& job) {
    ASSERT(unfinished_ > 0);
    --unfinished_;
    job.finished();
  }

 private:
  void on_end_of_turn() { jobs_.hand_over(gathered_); }

  void run() {
    std::vector<Job*> batch;
    while (jobs_.take(batch)) {
      for (Job* job : batch) {
        if (jobs_.is_closed()) return;
        job->run();
        workers_.finished_->hand_over(RealWorkers::Finished{this, job});
      }
      batch.clear();
    }
  }

  RealWorkers& workers_;
  std::size_t unfinished_ = 0;
  std::vector<Job*> gathered_;  // during this turn
  ToThread<Job*> jobs_;
  Thread thread_;  // it uses what stands above
  EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

RealWorkers::RealWorkers(RealLoop& loop, const Guest* guest) : loop_(loop), guest_(guest), id_(loop.enroll(*this)) {
  loop_.watch(id_, finished_->descriptor(), EPOLLIN | EPOLLET);
}

RealWorkers::~RealWorkers() {
  ASSERT(queues_.empty());
  abandon();
}

std::unique_ptr<WorkQueue> RealWorkers::open_queue(std::string_view owner) {
  return std::make_unique<RealWorkQueue>(*this, owner);
}

std::unique_ptr<ExternalCall> RealWorkers::call(std::function<std::string()> function, ExternalCallListener& listener) {
  const std::uint64_t number = ++call_count_;
  Guest context = guest_ != nullptr ? *guest_ : owners_context();
  auto body = [finished = finished_, number, run = std::move(function), context = std::move(context)]() mutable {
    // The function may start a child process, which inherits this thread's mask.
    sigset_t idle_mask;
    pthread_sigmask(SIG_SETMASK, &context.call_mask, &idle_mask);
    std::string result = run();
    run = nullptr;  // what it owns must be gone before the process may end
    pthread_sigmask(SIG_SETMASK, &idle_mask, nullptr);
    context.call_token = nullptr;
    finished->hand_over(Finished{nullptr, nullptr, number, std::move(result)});
  };
  if (abandoned_ || !call_threads_.add(std::move(body))) return nullptr;
  loop_.at_hand_off(calls_hook_);
  calls_[number] = &listener;
  return std::make_unique<Call>(*this, number);
}

void RealWorkers::abandon() {
  if (abandoned_) return;
  abandoned_ = true;
  for (RealWorkQueue* queue : queues_) queue->stop();
  calls_hook_.cancel();
  call_threads_.close();
  loop_.retire(id_);
}

void RealWorkers::on_ready(std::uint32_t /*events*/) {
  finished_->take(arrived_);
  for (Finished& each : arrived_) {
    if (abandoned_) break;
    if (each.queue != nullptr) each.queue->finish(*each.job);
    else if (const auto call = calls_.extract(each.call)) call.mapped()->on_returned(std::move(each.result));
  }
  arrived_.clear();
}

}  // namespace io::real
