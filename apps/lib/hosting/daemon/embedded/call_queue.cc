#include "apps/lib/hosting/daemon/embedded/call_queue.h"

#include <sys/eventfd.h>

#include <string>
#include <utility>

#include "apps/lib/client/call_check.h"
#include "core/base/assert.h"

namespace hosting::inline lockstep_internal {

lockstep::Error member_stopped() { return client::client_error(lockstep::Code::unavailable, "this member has stopped"); }

void CallQueue::Permit::release() {
  if (queue_ == nullptr) return;
  --queue_->call_count_;
  queue_->byte_count_ -= bytes_;
  queue_ = nullptr;
}

// A request above the limit in bytes is admitted alone, so that the member can say what is wrong with it.
lockstep::Result<CallQueue::Permit> CallQueue::admit(std::size_t request_bytes) {
  if (is_refusing_) return member_stopped();
  const std::size_t calls_before = call_count_++;
  const std::size_t bytes_before = byte_count_.fetch_add(request_bytes);
  Permit permit(shared_from_this(), request_bytes);

  const auto full = [](std::size_t count, const std::string& what, const std::string& option) {
    const std::string text =
        "this member has " + std::to_string(count) + what + "; wait for some to end, or raise MemberOptions::" + option;
    return client::client_error(lockstep::Code::resource_exhausted, text);
  };
  if (calls_before >= calls_max_) return full(calls_max_, " open calls and streams", "open_calls_max");
  if (bytes_before > 0 && bytes_before + request_bytes > bytes_max_) return full(bytes_before, " bytes in open calls", "open_bytes_max");
  return lockstep::Result<Permit>(std::move(permit));
}

bool CallQueue::post(Task task) {
  const std::shared_lock keeps_open(event_mutex_);
  if (!event_.is_open()) return false;

  std::unique_lock lock(posted_mutex_);
  posted_.push_back(std::move(task));
  const bool is_first = posted_.size() == 1;
  lock.unlock();  // otherwise the loop would wake up only to wait for it
  if (is_first) ASSERT(::eventfd_write(event_.get(), 1) == 0);
  return true;
}

void CallQueue::refuse_calls() {
  if (!is_refusing_.exchange(true)) post([](LoopCalls* /*calls*/) {});
}

std::deque<CallQueue::Task>& CallQueue::take() {
  const std::lock_guard lock(posted_mutex_);
  for (Task& task : posted_) taken_.push_back(std::move(task));
  posted_.clear();
  return taken_;
}

void CallQueue::close() {
  is_refusing_ = true;
  {
    const std::lock_guard lock(event_mutex_);
    event_.reset();
  }
  for (const Task& task : std::exchange(take(), {})) task(nullptr);
}

}  // namespace hosting
