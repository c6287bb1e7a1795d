#include "core/archive/writer_queue.h"

#include <utility>

namespace archive::inline lockstep_internal {

void WriterQueue::submit(Work work, std::function<void()> then) {
  tasks_.push_back({std::move(work), std::move(then)});
  if (tasks_.size() == 1) begin_next();
}

void WriterQueue::begin_next() {
  job_.work = std::move(tasks_.front().work);
  writer_.set_monotonic_time(clock_.now());
  queue_->submit(job_);
}

void WriterQueue::on_finished() {
  const base::Status status = std::exchange(job_.status, {});
  job_.work = nullptr;
  if (!status) {
    writer_.close();
    is_open_ = false;
    tasks_.clear();
    return on_error_(status.error());
  }
  position_ = writer_.position();
  is_open_ = writer_.is_open();
  const std::function<void()> then = std::move(tasks_.front().then);
  tasks_.pop_front();
  if (!tasks_.empty()) begin_next();
  if (then) then();
}

}  // namespace archive
