// apps/lockstep/bench/lease_tracker.h: until when leases have to stand, and when each was gone.
//
// A renewal counts from when it was sent: whenever the server got it, that was later, and so is the end of the lease. That it is gone is
// heard later than it went. So one that was gone less than its TTL after its last renewal had been sent has run out too early, however slow
// the way was in either direction.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "apps/lockstep/bench/figures.h"
#include "io/histogram.h"

namespace lockstep {

class LeaseLedger {
 public:
  using Clock = std::chrono::steady_clock;

  explicit LeaseLedger(std::size_t leases) : leases_(leases) {}

  // A renewal was answered: with the TTL of the lease, or with 0 when there was none any more.
  void on_renewed(std::size_t lease, Clock::time_point sent, std::int64_t ttl_seconds);
  void on_gone(std::size_t lease, Clock::time_point now);
  Clock::time_point last_stands_until() const { return last_stands_until_; }  // of all leases
  bool are_all_gone() const { return gone_count_ == leases_.size(); }
  // Adds an error for each that is still there.
  void check();

  // Of the first lease to go, and of the last. Nothing: none has gone.
  std::optional<Clock::time_point> first_gone() const { return first_gone_; }
  std::optional<Clock::time_point> last_gone() const { return last_gone_; }
  const io::PreciseHistogram& overdue() const { return overdue_; }  // how long leases stood beyond their TTL
  const ErrorCounts& errors() const { return errors_; }

 private:
  struct Lease {
    Clock::time_point stands_until;
    bool is_gone = false;
  };
  std::vector<Lease> leases_;
  Clock::time_point last_stands_until_;
  std::size_t gone_count_ = 0;
  std::optional<Clock::time_point> first_gone_;
  std::optional<Clock::time_point> last_gone_;
  io::PreciseHistogram overdue_;
  ErrorCounts errors_;
};

}  // namespace lockstep
