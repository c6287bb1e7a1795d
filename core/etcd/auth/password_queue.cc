#include "core/etcd/auth/password_queue.h"

#include <algorithm>
#include <utility>

namespace etcd::inline lockstep_internal {

namespace {

constexpr unsigned kUsualCost = 10;
constexpr std::size_t kTasksMaxAtUsualCost = 64;  // three seconds of two threads on a slow machine
constexpr std::size_t kTasksMin = 4;

// Each step of the cost doubles the time. A request times out after seven seconds (behaviour reference §9).
std::size_t tasks_max_at(unsigned bcrypt_cost) {
  if (bcrypt_cost <= kUsualCost) return kTasksMaxAtUsualCost << (kUsualCost - bcrypt_cost);
  return std::max(kTasksMaxAtUsualCost >> (bcrypt_cost - kUsualCost), kTasksMin);
}

}  // namespace

PasswordQueue::PasswordQueue(io::Workers& workers, unsigned bcrypt_cost, std::size_t tasks_max)
    : workers_(workers),
      tasks_max_(std::min(tasks_max, tasks_max_at(bcrypt_cost))),
      lanes_{{{*this, "passwords 1"}, {*this, "passwords 2"}}} {}

bool PasswordQueue::run(std::unique_ptr<node::WorkerTask> task) {
  if (task_count_ >= tasks_max_) return false;
  ++task_count_;
  const auto lane = std::find_if(lanes_.begin(), lanes_.end(), [](const Lane& each) { return each.is_free(); });
  if (lane == lanes_.end()) {
    waiting_.push_back(std::move(task));
  } else {
    lane->start(std::move(task));
  }
  return true;
}

// Starts the next task before calling finished(), because that may add tasks, which must queue behind those already waiting.
void PasswordQueue::finish(Lane& lane, std::unique_ptr<node::WorkerTask> task) {
  if (!waiting_.empty()) {
    lane.start(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  task->finished();
  task.reset();
  --task_count_;
  if (task_count_ == 0 && waiting_for_end_ != nullptr) std::exchange(waiting_for_end_, nullptr)->complete({});
}

void PasswordQueue::Lane::start(std::unique_ptr<node::WorkerTask> task) {
  task_ = std::move(task);
  if (thread_ == nullptr) thread_ = queue_.workers_.open_queue(name_);
  io::Job& job = *this;
  thread_->submit(job);
}

}  // namespace etcd
