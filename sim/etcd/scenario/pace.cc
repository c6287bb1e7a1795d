#include "sim/etcd/scenario/pace.h"

#include <algorithm>
#include <chrono>

#include "core/base/assert.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/plan/drill.h"

namespace sim::etcd {

namespace {

constexpr std::uint32_t kOperationsPerDrill = 500;

// One member elects nobody: this only sets the length of its rounds.
base::Duration round_unit_of(const Plan& plan) {
  return machines_of(plan) > 1 ? election_timeout_of(plan) : base::Duration(std::chrono::milliseconds(400));
}

}  // namespace

Pace::Pace(io::sim::Decisions& decisions) : decisions_(decisions), is_drill_(sim::is_drill(decisions)) {}

void Pace::set_times(base::Duration swarm, base::Duration calm, Plan& plan, base::Duration more) const {
  plan.faults_until = is_drill_ ? kDrillFor + more : swarm;
  plan.duration = plan.faults_until + calm;
}

void Pace::draw_drill(Plan& plan) const {
  ASSERT(is_drill_);
  if (machines_of(plan) > 1) draw_quick_elections(decisions_, plan);
  draw_short_log(decisions_, plan);
  sim::draw_drill(decisions_, round_unit_of(plan), plan);
}

void Pace::draw_workload(std::uint32_t operations, base::Duration last, Plan& plan) const {
  WorkloadTimes times{plan.faults_until, last};
  if (is_drill_ && decisions_.below("plan-aims-at-faults", {}, 4) != 0) times.periods = critical_periods(plan, round_unit_of(plan));
  if (is_drill_ && decisions_.below("plan-volleys", {}, 2) == 0) times.volleys_every = std::chrono::milliseconds(100);
  etcd::draw_workload(decisions_, is_drill_ ? std::min(operations, kOperationsPerDrill) : operations, times, plan);
}

}  // namespace sim::etcd
