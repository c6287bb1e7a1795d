#include "sim/node/scenario/run_kind.h"

#include <algorithm>
#include <chrono>

#include "core/base/assert.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/focused_faults.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr base::Duration kFocusedFaultsFor = std::chrono::seconds(10);
constexpr std::uint32_t kOperationsPerLeaderFaultRun = 500;
constexpr std::uint32_t kCrowdPerMillion = 300'000;
constexpr std::uint32_t kCrowdMin = 12;
constexpr std::uint32_t kCrowdMax = 40;

// A single member holds no elections, so this only sets the length of its rounds.
base::Duration round_unit_of(const Plan& plan) {
  return machines_of(plan) > 1 ? election_timeout_of(plan) : base::Duration(std::chrono::milliseconds(400));
}

}  // namespace

std::uint32_t draw_client_count(io::sim::Decisions& decisions, std::uint32_t few_max) {
  if (decisions.happens("plan-crowd", {}, kCrowdPerMillion)) {
    return kCrowdMin + static_cast<std::uint32_t>(decisions.below("plan-crowd-size", {}, kCrowdMax - kCrowdMin + 1));
  }
  return 1 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, few_max));
}

RunKind::RunKind(io::sim::Decisions& decisions, const Plan& plan)
    : decisions_(decisions), is_leader_fault_run_(plan.is_focused || sim::is_leader_fault_run(decisions)) {}

void RunKind::set_times(base::Duration swarm, base::Duration calm, Plan& plan, base::Duration more) const {
  plan.faults_until = is_leader_fault_run_ ? (plan.is_focused ? kFocusedFaultsFor : kLeaderFaultsFor) + more : swarm;
  plan.duration = plan.faults_until + calm;
}

void RunKind::draw_leader_faults(Plan& plan) const {
  ASSERT(is_leader_fault_run_);
  if (machines_of(plan) > 1) draw_quick_elections(decisions_, plan);
  draw_short_log(decisions_, plan);
  sim::draw_leader_faults(decisions_, round_unit_of(plan), plan);
  if (plan.is_focused) draw_focused_fault(decisions_, plan);
}

void RunKind::draw_workload(const DrawWorkload& draw, std::uint32_t operations, Plan& plan) const {
  WorkloadTimes times{plan.faults_until, plan.faults_until + kLastRequestsAfter};
  if (is_leader_fault_run_ && decisions_.below("plan-aims-at-faults", {}, 4) != 0)
    times.periods = critical_periods(plan, round_unit_of(plan));
  if (is_leader_fault_run_ && decisions_.below("plan-volleys", {}, 2) == 0) times.volleys_every = std::chrono::milliseconds(100);
  draw(is_leader_fault_run_ ? std::min(operations, kOperationsPerLeaderFaultRun) : operations, times, plan);
}

}  // namespace sim
