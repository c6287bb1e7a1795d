#include "sim/node/scenario/shapes.h"

#include <algorithm>
#include <array>

#include "sim/node/members/change.h"
#include "sim/node/sizes/check_sizes.h"
#include "sim/node/sizes/extreme_sizes.h"
#include "sim/node/sizes/limit_sizes.h"
#include "sim/node/sizes/sizes.h"
#include "sim/plan/second_faults.h"
#include "sim/plan/sparse_faults.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

using std::chrono::seconds;

constexpr base::Duration kSwarmFor = seconds(50);
constexpr base::Duration kSingleRecovery = seconds(35);
// A client that has to find a member of the core first waits for each of the others until its timeout.
constexpr base::Duration kClusterRecovery = seconds(50);
// A member that joins in the recovery phase may time out on each member that stays broken.
constexpr base::Duration kMembershipRecovery = seconds(80);

// Returns how many operations the run should have.
std::uint32_t draw_extremes(io::sim::Decisions& decisions, Plan& plan) {
  return draw_extreme_sizes(decisions, plan) ? kOperationsPerSlowRun : kOperationsPerRun;
}

void draw_all_faults(io::sim::Decisions& decisions, const RunKind& kind, Plan& plan) {
  if (kind.is_leader_fault_run()) return kind.draw_leader_faults(plan);
  draw_faults(decisions, Budget::within, plan);
  draw_damage(decisions, plan);
  draw_more_faults(decisions, plan);
}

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

}  // namespace

void draw_damage_in_turn(io::sim::Decisions& decisions, Plan& plan) {
  using std::chrono::milliseconds;
  const bool replaces_ids = self_repair_of(plan) > 1;
  const std::uint64_t first = decisions.below("plan-repair-first", {}, plan.members);
  base::Duration at = seconds(2);
  std::uint32_t id = 10'000;
  for (std::uint32_t turn = 0; turn < plan.members; ++turn) {
    const auto member = static_cast<std::uint32_t>((first + turn) % plan.members);
    for (std::uint64_t left = 1 + decisions.below("plan-repair-faults", {turn}, 3); left > 0; --left) {
      at += decisions.between("plan-repair-at", {id}, milliseconds(1), milliseconds(3000));
      Action action{.id = id++, .kind = ActionKind::bit_rot, .at = at, .member = member};
      const std::uint64_t kind = decisions.below("plan-repair-kind", {action.id}, replaces_ids ? 10 : 5);
      action.part = kind < 4 ? Part::store : kind == 4 ? Part::store_wal : Part::log;
      if (kind == 3 || kind == 5) action.kind = ActionKind::misdirected_write;
      if (replaces_ids && left == 1 && kind % 2 == 0) action.kind = ActionKind::lost_disk;
      if (action.kind != ActionKind::bit_rot)
        action.lasting = decisions.between("plan-repair-lasting", {action.id}, milliseconds(1), milliseconds(1500));
      plan.actions.push_back(action);
    }
  }
  // Extra crashes at random times, some of which interrupt a repair.
  for (std::uint64_t left = decisions.below("plan-repair-crashes", {}, 12); left > 0; --left) {
    Action crash{.id = id++, .kind = left % 2 == 0 ? ActionKind::power_loss : ActionKind::process_kill, .lasting = milliseconds(20)};
    crash.at = decisions.between("plan-repair-crash-at", {crash.id}, seconds(2), plan.faults_until);
    crash.member = static_cast<std::uint32_t>(decisions.below("plan-repair-crash-member", {crash.id}, plan.members));
    plan.actions.push_back(crash);
  }
  std::erase_if(plan.actions, [&plan](const Action& action) { return action.at >= plan.faults_until; });
  sort_by_time(plan.actions);
}

void draw_repair(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  constexpr std::uint32_t kOperations = 300;
  plan.members = decisions.happens("plan-has-five", {}, 150'000) ? 5 : 3;
  plan.faults_until = seconds(15) * plan.members;
  plan.duration = plan.faults_until + seconds(60);
  plan.clients = 1 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, 4));
  draw_node_sizes(decisions, plan);
  draw_group_sizes(decisions, plan);
  draw_check_sizes(decisions, plan);
  plan.sizes[std::string(kSelfRepairSize)] = decisions.happens("plan-keeps-ids", {}, 200'000) ? 1 : 2;
  draw_faults(decisions, Budget::within, plan);
  draw_more_faults(decisions, plan);
  plan.broken.clear();
  draw_damage_in_turn(decisions, plan);
  if (decisions.happens("plan-has-second-faults", {}, 600'000)) draw_second_faults(decisions, plan);
  workload(kOperations, {plan.faults_until, plan.faults_until + kLastRequestsAfter}, plan);
}

void draw_sparse(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  constexpr std::uint32_t kOperations = 1000;
  constexpr std::array<std::uint32_t, 8> kMembers = {3, 3, 3, 3, 3, 3, 5, 1};
  plan.members = kMembers[decisions.below("plan-members", {}, kMembers.size())];
  if (plan.is_focused) plan.members = 3;
  if (plan.members == 5) plan.learners = static_cast<std::uint32_t>(decisions.below("plan-learners", {}, 3));
  plan.faults_until = seconds(70);
  plan.duration = plan.faults_until + kSingleRecovery;
  plan.clients = 1 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, 8));
  draw_node_sizes(decisions, plan);
  draw_group_sizes(decisions, plan);
  draw_limit_sizes(decisions, plan);
  draw_sparse_faults(decisions, election_timeout_of(plan), plan);
  workload(kOperations, {plan.faults_until, plan.faults_until + kLastRequestsAfter}, plan);
}

void draw_renewal(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  (decisions.happens("plan-changes-members", {}, 250'000) ? draw_membership : draw_cluster)(decisions, workload, plan);
  draw_renewals(decisions, plan);
}

void draw_single(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  plan.clients = 1 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, 8));
  const RunKind kind(decisions, plan);
  kind.set_times(kSwarmFor, kSingleRecovery, plan);
  draw_node_sizes(decisions, plan);
  const std::uint32_t operations = draw_extremes(decisions, plan);
  draw_all_faults(decisions, kind, plan);
  kind.draw_workload(workload, operations, plan);
}

void draw_rot(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  plan.clients = 1 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, 8));
  plan.faults_until = kSwarmFor;
  plan.duration = kSwarmFor + kSingleRecovery;
  draw_node_sizes(decisions, plan);
  const std::uint32_t operations = draw_extremes(decisions, plan);
  draw_faults(decisions, Budget::beyond, plan);
  workload(operations, {plan.faults_until, plan.faults_until + kLastRequestsAfter}, plan);
}

void draw_cluster(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  constexpr std::array<std::uint32_t, 20> kMembers = {3, 3, 3, 3, 3, 3, 3, 3, 3, 5, 5, 5, 5, 5, 7, 7, 1, 2, 4, 6};
  plan.members = kMembers[decisions.below("plan-members", {}, kMembers.size())];
  const RunKind kind(decisions, plan);
  if (plan.is_focused && plan.members != 2) plan.members = 3;
  if (kind.is_leader_fault_run() && plan.members > 5) plan.members = 3;  // more cost more, and elect no differently
  // Two voters of three members, or three of five: a learner that counted would decide.
  if (plan.members > 2 && decisions.happens("plan-has-learners", {}, 250'000)) {
    plan.learners = 1 + static_cast<std::uint32_t>(decisions.below("plan-learners", {}, std::min<std::uint32_t>(plan.members - 2, 2)));
  }
  kind.set_times(kSwarmFor, kClusterRecovery, plan);
  plan.clients = draw_client_count(decisions, 8);
  draw_node_sizes(decisions, plan);
  draw_group_sizes(decisions, plan);
  const std::uint32_t operations = draw_extremes(decisions, plan);
  draw_all_faults(decisions, kind, plan);
  draw_wiped_member(decisions, plan);
  draw_versions(decisions, plan);
  kind.draw_workload(workload, operations, plan);
}

void draw_membership(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  constexpr std::uint32_t kFoundersMax = 5;
  constexpr std::uint32_t kSparesMax = 4;
  plan.members = 1 + static_cast<std::uint32_t>(decisions.below("plan-members", {}, kFoundersMax));
  const std::uint32_t spares_max = std::min(kSparesMax, kMembersMax - plan.members);
  plan.spares = 1 + static_cast<std::uint32_t>(decisions.below("plan-spares", {}, spares_max));
  plan.clients = draw_client_count(decisions, 6);
  const RunKind kind(decisions, plan);
  kind.set_times(kSwarmFor, kMembershipRecovery, plan, kNoChangeBefore);
  draw_node_sizes(decisions, plan);
  draw_group_sizes(decisions, plan);
  const std::uint32_t operations = draw_extremes(decisions, plan);
  draw_change_rules(decisions, plan);
  if (kind.is_leader_fault_run()) kind.draw_leader_faults(plan);
  kind.draw_workload(workload, operations, plan);
  draw_changes(decisions, plan.faults_until - kNoChangeBefore, plan);
  if (!kind.is_leader_fault_run()) {
    draw_faults(decisions, Budget::within, plan);
    draw_more_faults(decisions, plan);
  }
  draw_versions(decisions, plan);
}

void draw_checks(io::sim::Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  plan.members = decisions.happens("plan-has-five", {}, 300'000) ? 5 : 3;
  const RunKind kind(decisions, plan);
  kind.set_times(seconds(45), kClusterRecovery, plan);
  plan.clients = draw_client_count(decisions, 6);
  draw_node_sizes(decisions, plan);
  draw_group_sizes(decisions, plan);
  draw_check_sizes(decisions, plan);
  if (decisions.happens("plan-has-rot", {}, 333'333)) {
    draw_rot_in_stores(decisions, plan);
  } else if (kind.is_leader_fault_run()) {
    kind.draw_leader_faults(plan);
    draw_versions(decisions, plan);
  } else {
    draw_faults(decisions, Budget::within, plan);
    draw_more_faults(decisions, plan);
    draw_versions(decisions, plan);
  }
  kind.draw_workload(workload, kOperationsPerSlowRun, plan);
}

}  // namespace sim
