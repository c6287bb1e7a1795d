#include "apps/lib/hosting/daemon/embedded/watchdog.h"

#include <array>
#include <chrono>
#include <string>
#include <utility>

#include "apps/lib/client/call_check.h"
#include "apps/lib/hosting/daemon/embedded/loop_calls.h"
#include "apps/lib/hosting/daemon/handlers/handler_notes.h"
#include "io/real/log_fatal.h"

namespace hosting::inline lockstep_internal {

namespace {

// The loop's grace and a handler's time are counted in these intervals, so a pause of the whole process uses up neither.
constexpr std::chrono::milliseconds kCheckInterval(250);
constexpr int kLateChecksMax = 2;

lockstep::Error loop_is_late() {
  return client::client_error(lockstep::Code::deadline_exceeded, "the deadline passed; a handler or the disk holds up this member's loop");
}

}  // namespace

void Watchdog::add(Watched watched) {
  constexpr std::size_t kSpareCount = 64;
  const std::lock_guard lock(mutex_);
  if (watched_.size() > 2 * kept_ + kSpareCount) forget_ended();
  watched_.push_back(std::move(watched));
}

void Watchdog::forget_ended() {
  std::erase_if(watched_, [](const Watched& one) { return one.call.expired() && one.stream.expired(); });
  kept_ = watched_.size();
}

void Watchdog::set_handler(std::string_view kind, std::string_view name) {
  const std::lock_guard lock(handler_mutex_);
  handler_kind_ = kind;
  handler_name_ = name;
  handler_checks_ = 0;
}

void Watchdog::run() {
  std::unique_lock lock(mutex_);
  while (!stopped_.wait_for(lock, kCheckInterval, [this] { return is_stopped_; })) {
    check_calls();
    lock.unlock();  // the log may be slow, and new calls must not wait for it
    check_handler();
    lock.lock();
  }
}

void Watchdog::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  stopped_.notify_one();
}

void Watchdog::check_calls() {
  forget_ended();
  const auto now = std::chrono::steady_clock::now();
  for (Watched& one : watched_) {
    const auto is_late = [&](bool is_cancelled, Deadline deadline) {
      return (is_cancelled || (deadline && *deadline < now)) && ++one.late_checks > kLateChecksMax;
    };
    if (const std::shared_ptr<OpenCall> call = one.call.lock()) {
      const bool is_cancelled = call->stop.stop_requested();
      if (is_late(is_cancelled, call->deadline)) call->end_without_loop(is_cancelled ? call_cancelled() : loop_is_late());
    } else if (const std::shared_ptr<OpenStream> stream = one.stream.lock()) {
      if (is_late(stream->is_cancelled(), stream->deadline)) stream->end(loop_is_late());
    }
  }
}

void Watchdog::check_handler() {
  std::unique_lock lock(handler_mutex_);
  if (handler_kind_.empty() || ++handler_checks_ != kSlowHandlerTime / kCheckInterval) return;
  const std::string handler = std::string(handler_kind_).append(" ").append(handler_name_);
  lock.unlock();  // the loop needs it when the handler returns

  const std::array<io::LogField, 1> fields = {{{"handler", handler}}};
  io::real::log_from_any_thread(io::Level::warn, "a handler has run for 5 seconds; the member does nothing else until it returns", fields);
}

}  // namespace hosting
