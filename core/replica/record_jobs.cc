#include "core/replica/record_jobs.h"

#include <utility>

#include "core/base/assert.h"

namespace replica::inline lockstep_internal {

void RecordJobs::submit(Task task) {
  if (is_stopped_) return;
  tasks_.push_back(std::move(task));
  if (tasks_.size() == 1) on_timer();
}

void RecordJobs::on_timer() {
  ASSERT(running_ == nullptr);
  ASSERT(!is_stopped_);
  if (queue_ == nullptr) queue_ = world_.workers.open_queue(options_.queue);
  running_ = &tasks_.front();
  if (!progress_.busy_ticks) progress_.busy_ticks = 0;
  queue_->submit(*this);
}

void RecordJobs::finished() {
  running_ = nullptr;
  const base::Status status = status_;
  if (status || !is_awaited_ || is_stopped_) progress_.busy_ticks.reset();
  if (waiting_ != nullptr) return std::exchange(waiting_, nullptr)->complete({});
  if (is_stopped_) return;

  const bool had_failed = std::exchange(has_failed_, !status);
  const bool is_repeated = !status && tasks_.front().on_error(status.error());
  if (is_stopped_) return;  // by that function
  if (is_repeated) {
    if (!had_failed) world_.observer.log(io::Level::warn, options_.warning, {{"error", std::string_view(status.error().detail)}});
    return world_.clock.arm(timer_, world_.clock.now() + options_.retry_interval);
  }

  const std::function<void()> on_done = std::move(tasks_.front().on_done);
  tasks_.pop_front();
  if (!tasks_.empty()) on_timer();
  if (status) on_done();
}

void RecordJobs::stop() {
  is_stopped_ = true;
  timer_.disarm();
}

bool RecordJobs::wait(io::Completion& done) {
  ASSERT(is_stopped_);
  if (is_running()) waiting_ = &done;
  return is_running();
}

}  // namespace replica
