#include "sim/node/scenario/life.h"

#include <algorithm>
#include <array>
#include <string>

#include "sim/node/members/change.h"
#include "sim/node/scenario/shapes.h"
#include "sim/node/scenario/upgrades.h"
#include "sim/node/sizes/check_sizes.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/second_faults.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

using std::chrono::seconds;

bool life_has(io::sim::Decisions& decisions, std::string_view feature, std::uint32_t percent) {
  return decisions.below("plan-life", {io::sim::key(feature)}, 100) < percent;
}

// A run under all faults makes little progress, so most lives have only some of them.
void draw_life_faults(io::sim::Decisions& decisions, Plan& plan) {
  draw_faults(decisions, Budget::within, plan);
  draw_more_faults(decisions, plan);
  if (!life_has(decisions, "all faults", 30)) {
    plan.rates.clear();
    std::erase_if(plan.actions, [&](const Action& action) { return decisions.below("plan-life-fault-stays", {action.id}, 4) != 0; });
  }
  plan.broken.clear();  // the whole cluster must work at the end
}

void draw_life_repairs(io::sim::Decisions& decisions, Plan& plan) {
  draw_check_sizes(decisions, plan);
  if (!life_has(decisions, "self-repair", 85)) return;
  plan.sizes[std::string(kSelfRepairSize)] = plan.spares == 0 && life_has(decisions, "new IDs", 25) ? 2 : 1;
  if (plan.members < 3 || !life_has(decisions, "damage", 60)) return;

  draw_damage_in_turn(decisions, plan);
  if (plan.spares > 0) plan.sizes["voters_min"] = std::max<std::uint64_t>(voters_min(plan), 3);
  if (life_has(decisions, "second faults", 30)) draw_second_faults(decisions, plan);
}

// Returns an action ID above those of the faults.
std::uint32_t next_rollout_id(const Plan& plan) { return 30'000 + static_cast<std::uint32_t>(plan.actions.size()); }

// The new build cannot serve beside the old one, so the operator ends all members at once.
void draw_old_cluster_upgrade(io::sim::Decisions& decisions, Plan& plan) {
  const auto at = std::chrono::floor<std::chrono::milliseconds>(decisions.between("plan-upgrade-at", {}, seconds(2), seconds(30)));
  plan.sizes[std::string(kOldLevelSize)] = node::to_number(node::floor_level()) - 1;
  plan.sizes[std::string(kOldClusterSize)] = 1;
  plan.sizes[std::string(kUpgradeAtSize)] = static_cast<std::uint64_t>(at.count());
  for (std::uint32_t machine = 0; machine < machines_of(plan); ++machine) {
    const base::Duration lasting = decisions.between("plan-upgrade-takes", {machine}, std::chrono::milliseconds(200), seconds(10));
    plan.actions.push_back(
        {.id = next_rollout_id(plan), .kind = ActionKind::process_kill, .at = at, .lasting = lasting, .member = machine});
  }
  sort_by_time(plan.actions);
}

void draw_life_upgrade(io::sim::Decisions& decisions, std::span<const std::uint32_t> old_levels, Plan& plan) {
  plan.sizes[std::string(kOldLevelSize)] = old_levels[decisions.below("plan-old-level", {}, old_levels.size())];
  base::Duration at = decisions.between("plan-upgrade-at", {}, seconds(2), seconds(15));
  if (life_has(decisions, "rollback", 40)) {
    const auto count = 1 + static_cast<std::uint32_t>(decisions.below("plan-rollback-count", {}, plan.members));
    add_rollout(decisions, kTrialAtSize, at, count, plan);
    at += decisions.between("plan-rollback-at", {}, seconds(1), seconds(8));
    add_rollout(decisions, kRollbackAtSize, at, count, plan);
    at += seconds(6);
  }
  at = add_rollout(decisions, kUpgradeAtSize, at, machines_of(plan), plan);

  // A member whose disk hangs still responds to the leader's poll, and then lags behind the new level.
  if (life_has(decisions, "lagging upgrade", 30) && at + seconds(12) < plan.faults_until) {
    plan.actions.push_back({.id = next_rollout_id(plan), .kind = ActionKind::disk_hang, .at = at, .lasting = seconds(12)});
  }
  sort_by_time(plan.actions);
}

}  // namespace

base::Duration add_rollout(io::sim::Decisions& decisions, std::string_view size, base::Duration at, std::uint32_t count, Plan& plan) {
  plan.sizes[std::string(size)] = static_cast<std::uint64_t>(at / std::chrono::milliseconds(1));
  for (std::uint32_t machine = 0; machine < count; ++machine) {
    const std::uint32_t id = next_rollout_id(plan);
    plan.actions.push_back(
        {.id = id, .kind = ActionKind::process_stop, .at = at, .lasting = std::chrono::milliseconds(200), .member = machine});
    at += decisions.between("plan-rollout-pause", {id}, {}, seconds(2));
  }
  return at;
}

void draw_life(io::sim::Decisions& decisions, const DrawWorkload& workload, std::span<const std::uint32_t> old_levels, Plan& plan) {
  constexpr std::uint32_t kOperations = 400;
  constexpr std::array<std::uint32_t, 10> kMembers = {3, 3, 3, 3, 3, 3, 3, 3, 5, 1};
  plan.members = kMembers[decisions.below("plan-members", {}, kMembers.size())];
  if (life_has(decisions, "membership", 35)) plan.spares = 1 + static_cast<std::uint32_t>(decisions.below("plan-spares", {}, 2));
  plan.clients = 1 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, 5));
  plan.faults_until = seconds(50);
  plan.duration = plan.faults_until + seconds(plan.spares > 0 ? 80 : 60);

  draw_node_sizes(decisions, plan);
  draw_group_sizes(decisions, plan);
  if (life_has(decisions, "default sizes", 50)) use_default_sizes(plan);
  if (plan.spares > 0) draw_change_rules(decisions, plan);
  workload(kOperations, {plan.faults_until, plan.faults_until + kLastRequestsAfter}, plan);
  if (plan.spares > 0) draw_changes(decisions, plan.faults_until - kNoChangeBefore, plan);

  draw_life_faults(decisions, plan);
  draw_life_repairs(decisions, plan);
  if (life_has(decisions, "renewal", 20)) draw_renewals(decisions, plan);
  if (life_has(decisions, "upgrade", 60)) draw_life_upgrade(decisions, old_levels, plan);
  else if (life_has(decisions, "old cluster", 40)) draw_old_cluster_upgrade(decisions, plan);
}

void draw_independently(io::sim::Decisions& decisions, std::string_view feature, Plan& plan, const std::function<void()>& draw) {
  if (!life_has(decisions, feature, 50)) return;
  plan.is_focused = true;
  draw();
  plan.is_focused = false;
}

}  // namespace sim
