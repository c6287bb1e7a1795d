#include "sim/etcd/sizes/clock_errors.h"

#include <algorithm>

namespace sim::etcd::inline lockstep_internal {

namespace {
constexpr std::int64_t kMillion = 1'000'000;

// To the nanosecond, also where the product would not fit.
base::Duration times(base::Duration time, std::int64_t by, std::int64_t over) {
  return base::Duration(time.count() / over * by + time.count() % over * by / over);
}

// Of a clock that gains `ppm`, in the time that it shows.
// At minus a million it stands still.
base::Duration shown_in(base::Duration time, std::int64_t ppm) {
  return ppm == -kMillion ? base::Duration() : time + times(time, ppm, kMillion);
}
base::Duration time_for(base::Duration shown, std::int64_t ppm) {
  if (ppm == -kMillion) return base::Duration::max() / 2;
  return times(shown, kMillion, kMillion + ppm);
}
}  // namespace

ClockErrors::ClockErrors(const Plan& plan) {
  for (const Action& action : plan.actions) {
    if (action.kind == ActionKind::clock_drift && action.ppm != 0) drifts_.push_back({action.at, action.at + action.lasting, action.ppm});
    if (action.is_suspension) drifts_.push_back({action.at, action.at + action.lasting, -kMillion});  // it stands still
  }
}

std::int64_t ClockErrors::ppm_at(base::Duration at, std::int64_t sign) const {
  std::int64_t most = 0;
  for (const Drift& drift : drifts_) {
    if (drift.from <= at && at < drift.to) most = std::max(most, sign * drift.ppm);
  }
  return sign * most;
}

base::Duration ClockErrors::next_change(base::Duration after) const {
  base::Duration next = base::Duration::max();
  for (const Drift& drift : drifts_) {
    for (const base::Duration at : {drift.from, drift.to}) {
      if (at > after) next = std::min(next, at);
    }
  }
  return next;
}

base::Duration ClockErrors::when(base::Duration since, base::Duration by, std::int64_t sign) const {
  base::Duration at = since;
  base::Duration open = by;
  while (true) {
    const std::int64_t ppm = ppm_at(at, sign);
    const base::Duration until = next_change(at);
    const base::Duration end = at + time_for(open, ppm);
    if (end <= until) return end;
    open -= shown_in(until - at, ppm);
    at = until;
  }
}

}  // namespace sim::etcd
