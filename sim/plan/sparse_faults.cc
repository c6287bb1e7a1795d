#include "sim/plan/sparse_faults.h"

#include <array>
#include <chrono>
#include <cstdint>

#include "sim/oracles/hindrances.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

// A kind's weight is the number of times that it is listed. The first six apply to a single member too.
constexpr std::size_t kSparseKindsOfSingle = 6;
constexpr std::array kSparseKinds = {ActionKind::process_kill, ActionKind::power_loss,   ActionKind::process_stop, ActionKind::pause,
                                     ActionKind::disk_hang,    ActionKind::wall_jump,    ActionKind::process_kill, ActionKind::process_stop,
                                     ActionKind::partition,    ActionKind::partition,    ActionKind::partition,    ActionKind::slow_links,
                                     ActionKind::reset_links,  ActionKind::one_way_dial, ActionKind::disk_full};

Action draw_sparse_fault(io::sim::Decisions& decisions, std::uint32_t id, base::Duration election_timeout, const Plan& plan) {
  const auto below = [&](std::string_view purpose, std::uint64_t bound) { return decisions.below(purpose, {id}, bound); };
  Action action{.id = id, .kind = kSparseKinds[below("sparse-kind", machines_of(plan) == 1 ? kSparseKindsOfSingle : kSparseKinds.size())]};
  // Focused runs are about elections.
  if (plan.is_focused) action.kind = below("sparse-graceful", 2) == 0 ? ActionKind::process_stop : ActionKind::process_kill;
  action.member = static_cast<std::uint32_t>(below("sparse-member", plan.members));
  // Some faults are too short to justify an election or a snapshot, and some outlast the timeouts of connections and dials.
  const std::array<base::Duration, 5> longest = {election_timeout, election_timeout, std::chrono::seconds(7), std::chrono::seconds(7),
                                                 std::chrono::seconds(16)};
  action.lasting = decisions.between("sparse-lasting", {id}, std::chrono::milliseconds(1), longest[below("sparse-length", longest.size())]);
  const bool ends_process = action.kind == ActionKind::process_stop || action.kind == ActionKind::process_kill;
  if (ends_process) action.hits_leader = machines_of(plan) > 1 && below("sparse-leader", plan.is_focused ? 4 : 2) != 1;
  if (action.kind == ActionKind::wall_jump) {
    action.is_back = below("sparse-back", 2) == 0;
    action.lasting *= 1000;
  }
  if (action.kind == ActionKind::partition) {
    constexpr std::array kShapes = {Shape::halves, Shape::outgoing, Shape::incoming, Shape::pairs};
    action.shape = kShapes[below("sparse-shape", kShapes.size())];
  }
  const bool names_others = action.kind == ActionKind::slow_links || action.kind == ActionKind::reset_links ||
                            action.kind == ActionKind::one_way_dial || action.shape != Shape::halves;
  if (names_others) action.others = all_others(plan, action.member);
  if (action.shape == Shape::pairs) action.others = {action.others[below("sparse-other", action.others.size())]};
  if (action.kind == ActionKind::reset_links) action.lasting = {};
  if (action.kind == ActionKind::slow_links)
    action.delay = decisions.between("sparse-delay", {id}, std::chrono::milliseconds(1), std::chrono::milliseconds(400));
  return action;
}

}  // namespace

void draw_sparse_faults(io::sim::Decisions& decisions, base::Duration election_timeout, Plan& plan) {
  draw_turn_cost(decisions, plan);
  // Between distant members an election takes long enough for requests to arrive during it.
  const bool may_be_distant = plan.is_focused && election_timeout >= std::chrono::milliseconds(500);
  if (may_be_distant && decisions.below("sparse-distant", {}, 4) != 0) plan.rates["link.distant"] = 1'000'000;
  base::Duration healed_at{};
  for (std::uint32_t id = 0;; ++id) {
    Action action = draw_sparse_fault(decisions, id, election_timeout, plan);
    action.at = healed_at + kReconnectedWithin + decisions.between("sparse-rest", {id}, std::chrono::seconds(2), std::chrono::seconds(7));
    if (action.at >= plan.faults_until) return;
    // Sometimes the next fault meets a cluster that has settled without the member.
    const bool is_awaited = action.kind != ActionKind::wall_jump && decisions.below("sparse-overlaps", {id}, 4) != 0;
    healed_at = action.at + (is_awaited ? action.delay + action.lasting : base::Duration());
    plan.actions.push_back(action);
  }
}

}  // namespace sim
