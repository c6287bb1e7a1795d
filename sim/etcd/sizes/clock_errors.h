// sim/etcd/sizes/clock_errors.h: how far the members' clocks may be off in a run, as its plan says.
//
// Leases are counted on the clock of whoever leads, and promised in true time: less what any clock may have gained.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/time.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

class ClockErrors {
 public:
  ClockErrors() = default;  // all are right
  explicit ClockErrors(const Plan& plan);

  // The first instant of true time at which some clock may have gone on by this much since then.
  base::Duration earliest(base::Duration since, base::Duration by) const { return when(since, by, 1); }
  // And the last at which some may not have.
  base::Duration latest(base::Duration since, base::Duration by) const { return when(since, by, -1); }

 private:
  struct Drift {
    base::Duration from{};
    base::Duration to{};
    std::int64_t ppm = 0;
  };
  // By the clocks that are the furthest ahead, or behind when `sign` is -1.
  base::Duration when(base::Duration since, base::Duration by, std::int64_t sign) const;
  std::int64_t ppm_at(base::Duration at, std::int64_t sign) const;
  base::Duration next_change(base::Duration after) const;
  std::vector<Drift> drifts_;
};

}  // namespace sim::etcd
