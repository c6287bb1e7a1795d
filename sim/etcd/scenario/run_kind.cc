#include "sim/etcd/scenario/run_kind.h"

#include <algorithm>
#include <chrono>

#include "core/base/assert.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/plan/leader_faults.h"

namespace sim::etcd {

namespace {

constexpr std::uint32_t kOperationsPerLeaderFaultRun = 500;

// A single member holds no elections, so this only sets the length of its rounds.
base::Duration round_unit_of(const Plan& plan) {
  return machines_of(plan) > 1 ? election_timeout_of(plan) : base::Duration(std::chrono::milliseconds(400));
}

}  // namespace

RunKind::RunKind(io::sim::Decisions& decisions) : decisions_(decisions), is_leader_fault_run_(sim::is_leader_fault_run(decisions)) {}

void RunKind::set_times(base::Duration swarm, base::Duration calm, Plan& plan, base::Duration more) const {
  plan.faults_until = is_leader_fault_run_ ? kLeaderFaultsFor + more : swarm;
  plan.duration = plan.faults_until + calm;
}

void RunKind::draw_leader_faults(Plan& plan) const {
  ASSERT(is_leader_fault_run_);
  if (machines_of(plan) > 1) draw_quick_elections(decisions_, plan);
  draw_short_log(decisions_, plan);
  sim::draw_leader_faults(decisions_, round_unit_of(plan), plan);
}

void RunKind::draw_workload(std::uint32_t operations, base::Duration last, Plan& plan) const {
  WorkloadTimes times{plan.faults_until, last};
  if (is_leader_fault_run_ && decisions_.below("plan-aims-at-faults", {}, 4) != 0)
    times.periods = critical_periods(plan, round_unit_of(plan));
  if (is_leader_fault_run_ && decisions_.below("plan-volleys", {}, 2) == 0) times.volleys_every = std::chrono::milliseconds(100);
  etcd::draw_workload(decisions_, is_leader_fault_run_ ? std::min(operations, kOperationsPerLeaderFaultRun) : operations, times, plan);
}

}  // namespace sim::etcd
