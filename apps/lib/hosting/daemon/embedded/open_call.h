// apps/lib/hosting/daemon/embedded/open_call.h: one unary call of the program, from its admission to its result.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "apps/lib/hosting/daemon/embedded/call_queue.h"
#include "core/service/local/client_pool.h"
#include "lockstep/result.h"

namespace hosting::inline lockstep_internal {

// Each start of the member has another io::Clock, and a call may wait across a restart.
using Deadline = std::optional<std::chrono::steady_clock::time_point>;
// Returns none for a timeout of a century or more.
inline Deadline deadline_after(std::chrono::nanoseconds timeout) {
  if (timeout >= std::chrono::years(100)) return std::nullopt;
  return std::chrono::steady_clock::now() + std::max(timeout, std::chrono::nanoseconds::zero());
}

using OnStop = std::optional<std::stop_callback<std::function<void()>>>;

// Once it is posted, only the loop's thread changes it, but the watchdog may end it.
struct OpenCall {
  explicit OpenCall(CallQueue::Permit its_permit) : permit(std::move(its_permit)) {}

  // The loop calls it once.
  void finish(lockstep::Result<std::string> result) {
    if (is_ended.exchange(true)) permit.release();
    else deliver(std::move(permit), std::move(result));
  }
  // The call still counts against the limits, because the loop has its request.
  void end_without_loop(lockstep::Error error) {
    if (!is_ended.exchange(true)) deliver({}, std::move(error));
  }

  CallQueue::Permit permit;
  service::ClientPool::Request request;
  Deadline deadline;
  // It releases the permit before the program sees the result.
  std::function<void(CallQueue::Permit permit, lockstep::Result<std::string> result)> deliver;
  std::stop_token stop;
  OnStop on_stop;
  std::atomic<bool> is_ended = false;

  service::ClientPool::Ticket ticket = 0;  // 0: it is not in the pool
  bool is_cancelled = false;
};

}  // namespace hosting
