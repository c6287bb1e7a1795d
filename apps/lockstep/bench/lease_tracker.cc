#include "apps/lockstep/bench/lease_tracker.h"

#include <algorithm>

#include "core/base/assert.h"

namespace lockstep {

void LeaseLedger::on_renewed(std::size_t lease, Clock::time_point sent, std::int64_t ttl_seconds) {
  ASSERT(lease < leases_.size());
  if (ttl_seconds <= 0) {
    ++errors_["a lease expired before it was renewed"];
    return;
  }
  const Clock::time_point until = sent + std::chrono::seconds(ttl_seconds);
  leases_[lease].stands_until = std::max(leases_[lease].stands_until, until);
  last_stands_until_ = std::max(last_stands_until_, until);
}

void LeaseLedger::on_gone(std::size_t lease, Clock::time_point now) {
  if (lease >= leases_.size() || leases_[lease].is_gone) {
    ++errors_["an unknown lease expired, or a lease expired twice"];
    return;
  }
  Lease& one = leases_[lease];
  one.is_gone = true;
  ++gone_count_;
  if (!first_gone_) first_gone_ = now;
  last_gone_ = now;
  if (now < one.stands_until) ++errors_["a lease expired before the end of its TTL"];
  overdue_.add(now - one.stands_until);
}

void LeaseLedger::check() {
  const std::size_t left = leases_.size() - gone_count_;
  if (left > 0) errors_["a lease did not expire"] += left;
}

}  // namespace lockstep
