#include "sim/etcd/scenario/checks.h"

#include <algorithm>

#include "sim/etcd/checks/version_plan.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/run_kind.h"
#include "sim/etcd/sizes/check_sizes.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/plan/swarm.h"

namespace sim::etcd {

namespace {

constexpr base::Duration kChecksFaultsUntil = std::chrono::seconds(45);
constexpr base::Duration kChecksRecovery = std::chrono::seconds(50);
constexpr base::Duration kChecksRecoveryBefore = std::chrono::seconds(10);
constexpr std::uint32_t kRotPerMillion = 333'333;

// Affects one member of three, or up to two of five.
void draw_rot_in_stores(io::sim::Decisions& decisions, Plan& plan) {
  const std::uint64_t victims = 1 + decisions.below("plan-rotten", {}, plan.members / 2);
  const std::uint64_t first = decisions.below("plan-rotten-first", {}, plan.members);
  for (std::uint64_t i = 0; i < victims; ++i) {
    Action action;
    action.id = static_cast<std::uint32_t>(i);
    action.kind = ActionKind::bit_rot;
    action.part = Part::store;
    action.member = static_cast<std::uint32_t>((first + i) % plan.members);
    action.at = decisions.between("plan-rotten-at", {i}, std::chrono::seconds(8), plan.faults_until);
    plan.actions.push_back(action);
  }
  std::sort(plan.actions.begin(), plan.actions.end(),
            [](const Action& a, const Action& b) { return a.at != b.at ? a.at < b.at : a.id < b.id; });
}

class ChecksScenario final : public Scenario {
 public:
  std::string_view name() const override { return "checks"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = decisions.happens("plan-has-five", {}, 300'000) ? 5 : 3;
    const RunKind pace(decisions);
    pace.set_times(kChecksFaultsUntil, kChecksRecovery, plan);
    plan.clients = draw_client_count(decisions, 6);
    draw_sizes(decisions, plan);
    draw_group_sizes(decisions, plan);
    draw_check_sizes(decisions, plan);
    if (decisions.happens("plan-has-rot", {}, kRotPerMillion)) {
      draw_rot_in_stores(decisions, plan);
    } else if (pace.is_leader_fault_run()) {
      pace.draw_leader_faults(plan);
      draw_versions(decisions, plan);
    } else {
      draw_faults(decisions, Budget::within, plan);
      draw_more_faults(decisions, plan);
      draw_versions(decisions, plan);
    }
    pace.draw_workload(kOperationsPerSlowRun, plan.faults_until + kChecksRecoveryBefore, plan);
    draw_version_client(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<Tenant>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_checks() { return std::make_unique<ChecksScenario>(); }

}  // namespace sim::etcd
