#include "sim/plan/second_faults.h"

#include <array>
#include <chrono>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "sim/plan/swarm.h"

namespace sim::inline lockstep_internal {

namespace {

// The names of node::RepairStep.
constexpr std::array<std::string_view, 10> kRepairSteps = {
    "store_damaged", "store_fenced", "store_quarantined", "store_replaced",       "wal_damaged",
    "wal_dropped",   "id_drawn",     "id_replaced",       "replacement_proposed", "promotion_proposed",
};

struct SecondFault {
  ActionKind kind;
  Part part = Part::store;
};
// The last two need members that may replace their IDs.
constexpr std::array kSecondFaults = {
    SecondFault{ActionKind::power_loss}, SecondFault{ActionKind::power_loss},         SecondFault{ActionKind::process_kill},
    SecondFault{ActionKind::disk_full},  SecondFault{ActionKind::disk_full},          SecondFault{ActionKind::bit_rot},
    SecondFault{ActionKind::bit_rot},    SecondFault{ActionKind::bit_rot, Part::log}, SecondFault{ActionKind::lost_disk},
};
constexpr std::array kSecondTargets = {Target::source, Target::source, Target::leader, Target::follower};

void add_second_fault(io::sim::Decisions& decisions, SecondFault fault, Aim aim, Plan& plan) {
  const auto id = static_cast<std::uint32_t>(30'000 + plan.actions.size());
  Action action{.id = id, .kind = fault.kind, .part = fault.part};
  if (fault.kind != ActionKind::bit_rot)
    action.lasting = decisions.between("plan-second-lasting", {id}, std::chrono::milliseconds(1), std::chrono::milliseconds(1500));
  aim.event = std::string(kSecondFaultPrefix).append("repair_").append(aim.event);
  action.aim = std::move(aim);
  plan.actions.push_back(action);
}

void draw_at_each_step(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kOccurrences = 4;
  const std::size_t kinds = self_repair_of(plan) > 1 ? kSecondFaults.size() : kSecondFaults.size() - 2;
  for (const std::string_view step : kRepairSteps) {
    for (std::uint32_t occurrence = 1; occurrence <= kOccurrences; ++occurrence) {
      const io::sim::Identity which{io::sim::key(step), occurrence};
      if (!decisions.happens("plan-second-fault", which, 400'000)) continue;
      const SecondFault fault = kSecondFaults[decisions.below("plan-second-kind", which, kinds)];
      const Target target = kSecondTargets[decisions.below("plan-second-target", which, kSecondTargets.size())];
      add_second_fault(decisions, fault, {std::string(step), occurrence, target}, plan);
    }
  }
}

// Then the start finds the damage, or the replay of the WAL does.
void draw_crashes_before_detection(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kOccurrences = 12;
  for (std::uint32_t occurrence = 1; occurrence <= kOccurrences; ++occurrence) {
    if (decisions.happens("plan-second-crash", {occurrence}, 700'000))
      add_second_fault(decisions, {ActionKind::power_loss}, {"disk_fault", occurrence, Target::source}, plan);
  }
}

// A member of the confirming quorum is damaged while a full disk delays the snapshot. Single faults seldom hit that short time.
void draw_loss_of_quorum(io::sim::Decisions& decisions, Plan& plan) {
  // A later crash or disk error would restart the members, and so hide a wait that does not end by itself.
  std::erase_if(plan.actions, [](const Action& action) { return !spoils_a_disk(action.kind) && !is_second_fault(action); });
  std::erase_if(plan.rates, [](const auto& rate) { return rate.first.ends_with("_error"); });
  const auto occurrence = static_cast<std::uint32_t>(1 + decisions.below("plan-second-quorum-at", {}, 2));
  const Target target = decisions.happens("plan-second-quorum-leader", {}, 500'000) ? Target::leader : Target::follower;
  const bool loses_disk = self_repair_of(plan) > 1 && decisions.happens("plan-second-quorum-disk", {}, 500'000);
  add_second_fault(decisions, {loses_disk ? ActionKind::lost_disk : ActionKind::bit_rot}, {"store_quarantined", occurrence, target}, plan);
  add_second_fault(decisions, {ActionKind::disk_full}, {"store_quarantined", occurrence, Target::source}, plan);
}

}  // namespace

bool is_second_fault(const Action& action) { return action.aim && action.aim->event.starts_with(kSecondFaultPrefix); }

void draw_second_faults(io::sim::Decisions& decisions, Plan& plan) {
  ASSERT(self_repair_of(plan) > 0);
  draw_at_each_step(decisions, plan);
  if (decisions.happens("plan-has-second-crashes", {}, 600'000)) draw_crashes_before_detection(decisions, plan);
  if (decisions.happens("plan-loses-quorum", {}, 400'000)) draw_loss_of_quorum(decisions, plan);
  sort_by_time(plan.actions);
}

}  // namespace sim
