#include "core/replica/group_commit.h"

#include <algorithm>

namespace replica::inline lockstep_internal {

std::optional<base::Instant> GroupCommit::hold_until(const Load& load, base::Instant now) {
  const std::uint64_t in_flight = load.uncommitted_entries + load.queued_entries;
  in_flight_peak_ = std::max(in_flight_peak_, in_flight);
  if (load.uncommitted_entries == 0 && now < deadline_) deadline_ = std::min(deadline_, appended_at_ + 3 * (now - appended_at_));
  if (load.queued_entries == 0) return std::nullopt;

  if (load.queued_entries < in_flight_peak_ && !is_full(load) && now < deadline_) return deadline_;
  in_flight_peak_ = in_flight;
  appended_at_ = now;
  deadline_ = now + options_.interval_max;
  return std::nullopt;
}

}  // namespace replica
