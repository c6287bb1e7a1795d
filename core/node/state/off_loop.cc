#include "core/node/state/off_loop.h"

#include <utility>

namespace node::inline lockstep_internal {

void OffLoop::free(std::vector<std::string>& parts) {
  constexpr std::size_t kFewParts = 8;
  if (parts.empty()) return;
  std::vector<std::string> taken;
  taken.swap(parts);
  if (taken.size() > kFewParts) free(std::make_shared<std::vector<std::string>>(std::move(taken)));
}

void OffLoop::add(Work work) {
  work_.push_back(std::move(work));
  if (queue_ == nullptr) queue_ = workers_.open_queue("off loop");
  if (work_.size() == 1) submit();
}

void OffLoop::submit() {
  io::Job& job = *this;
  current_ = &work_.front();  // adding to a deque does not move its elements
  queue_->submit(job);
}

void OffLoop::run() {
  if (current_->task != nullptr) current_->task->run();
  current_->garbage.reset();
}

// The first item stays queued until its finished() has returned, because that may add more work.
void OffLoop::finished() {
  if (work_.front().task != nullptr) {
    --task_count_;
    work_.front().task->finished();
    std::shared_ptr<void> garbage = std::move(work_.front().task);
    work_.push_back({nullptr, std::move(garbage)});
  }
  work_.pop_front();
  if (!work_.empty()) return submit();
  if (waiting_ != nullptr) std::exchange(waiting_, nullptr)->complete({});
}

}  // namespace node
