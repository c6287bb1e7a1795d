// io/clock.h: a member's clocks and timers.
//
// Time stands still during a turn: now() answers the same until the turn ends.
#pragma once

#include <cstdint>

#include "core/base/time.h"
#include "io/callback.h"

namespace io::inline lockstep_internal {

class Clock;

// A one-shot timer. It is a member of whatever waits, and disarms itself when it is destroyed:
//
//   io::Timer timeout_{[this] { on_timeout(); }};
//
// The timer is no longer armed when the callback runs. The callback may arm it again, or destroy it.
class Timer {
 public:
  explicit Timer(Callback callback) : callback_(callback) {}
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  ~Timer() { disarm(); }

  bool is_armed() const { return clock_ != nullptr; }
  // No effect on a timer that is not armed.
  void disarm();

 private:
  friend class Clock;
  Callback callback_;
  Clock* clock_ = nullptr;  // while armed; a clock that is destroyed first disarms its timers
  base::Instant at_;
  std::uint64_t order_ = 0;  // of arming, on this clock: the tie-breaker between equal instants
};

class Clock {
 public:
  virtual ~Clock() = default;
  virtual base::Instant now() const = 0;        // monotonic; starts near zero
  virtual base::WallTime wall_now() const = 0;  // may jump; for display and token expiry only
  // By the clock as it goes on within the turn: for measures (measures.h), and to time a service's handlers, whose cost no budget knows.
  // It may end a slice or a tick early, but no result depends on it.
  virtual base::Instant moment() const { return now(); }

  // Fires once, on a later turn, not before `at`; among equal instants in the order of arming.
  // An armed timer is moved. `at` in the past means the next turn.
  virtual void arm(Timer& timer, base::Instant at) = 0;

 protected:
  // For the two worlds: the bookkeeping a timer carries for its clock.
  static base::Instant at_of(const Timer& timer) { return timer.at_; }
  static std::uint64_t order_of(const Timer& timer) { return timer.order_; }
  void mark_armed(Timer& timer, base::Instant at, std::uint64_t order) {
    timer.at_ = at;
    timer.order_ = order;
    timer.clock_ = this;
  }
  static void mark_idle(Timer& timer) { timer.clock_ = nullptr; }
  static void call(Timer& timer) { timer.callback_(); }

 private:
  friend class Timer;
  // Requires: the timer is armed on this clock.
  virtual void disarm(Timer& timer) = 0;
};

inline void Timer::disarm() {
  if (is_armed()) clock_->disarm(*this);
}

}  // namespace io
