#include "apps/lib/hosting/daemon/embedded/open_stream.h"

#include <utility>

#include "apps/lib/hosting/daemon/embedded/loop_calls.h"

namespace hosting::inline lockstep_internal {

namespace {

std::size_t counted_size(const std::string& message) { return message.size() + sizeof(std::string); }

}  // namespace

void OpenStream::cancel_on(const std::stop_token& token) {
  on_stop_.emplace(token, [this] { cancel(call_cancelled()); });
}

OpenStream::Event OpenStream::next(Deadline until) {
  std::unique_lock lock(mutex_);
  const auto has_event = [this] { return !messages_.empty() || is_ended_; };
  is_asked_ = messages_.empty();
  if (!until) changed_.wait(lock, has_event);
  if (until && !changed_.wait_until(lock, *until, has_event)) {
    is_reader_waiting_ = true;
    return {};
  }
  if (messages_.empty()) {
    permit_.release();
    return {Event::Kind::end, {}, cancellation_ ? cancellation_ : error_};
  }

  Event event{Event::Kind::message, std::move(messages_.front())};
  messages_.pop_front();
  bytes_ -= counted_size(event.message);
  const bool wakes_loop = messages_.empty() && std::exchange(is_loop_waiting_, false);
  lock.unlock();
  if (wakes_loop) LoopCalls::post_update(*queue_, weak_from_this());
  return event;
}

void OpenStream::cancel(const lockstep::Error& error) {
  {
    const std::lock_guard lock(mutex_);
    if (cancellation_ || (is_ended_ && messages_.empty())) return;
    cancellation_ = error;
    messages_.clear();
    bytes_ = 0;
    permit_.release();
  }
  LoopCalls::post_update(*queue_, weak_from_this());
}

std::size_t OpenStream::unread_bytes(std::size_t notified_from) {
  const std::lock_guard lock(mutex_);
  is_loop_waiting_ = bytes_ >= notified_from;
  return bytes_;
}

bool OpenStream::is_cancelled() {
  const std::lock_guard lock(mutex_);
  return cancellation_.has_value();
}

bool OpenStream::is_awaited() {
  const std::lock_guard lock(mutex_);
  return is_asked_ || (on_readable && messages_.empty());
}

void OpenStream::push(std::string message) {
  std::unique_lock lock(mutex_);
  if (cancellation_ || is_ended_) return;
  is_asked_ = false;
  bytes_ += counted_size(message);
  messages_.push_back(std::move(message));
  notify(lock);
}

void OpenStream::end(std::optional<lockstep::Error> error) {
  std::unique_lock lock(mutex_);
  if (std::exchange(is_ended_, true)) return;
  error_ = std::move(error);
  notify(lock);
}

void OpenStream::abort(const lockstep::Error& error) {
  {
    const std::lock_guard lock(mutex_);
    if (on_readable && !messages_.empty()) {
      messages_.clear();
      bytes_ = 0;
      error_ = error;  // it may have ended without one
    }
  }
  end(error);
}

void OpenStream::notify(std::unique_lock<std::mutex>& lock) {
  const bool was_waiting = std::exchange(is_reader_waiting_, false);
  lock.unlock();
  changed_.notify_all();
  if (was_waiting && on_readable) on_readable(shared_from_this());
}

}  // namespace hosting
