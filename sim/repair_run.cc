#include "sim/repair_run.h"

#include <algorithm>
#include <chrono>

#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr base::Duration kDamageLookInterval = std::chrono::milliseconds(100);
constexpr base::Duration kNoticedWithin = std::chrono::seconds(3);

}  // namespace

void RepairRun::add(const Action& action) {
  waiting_.push_back(action);
  if (waiting_.size() == 1) try_next_damage();
}

void RepairRun::add_second(const Action& action) {
  Member& member = *course_.members[action.member];
  if (!spoils_a_disk(action.kind)) {
    member.begin(action);
    if (action.kind == ActionKind::disk_full) course_.sim.after(action.lasting, [this, &member] { keep_disk_full(member); });
    return;
  }
  // The member itself may be damaged in any state, but at most one other member may be.
  const auto is_other_unsound = [&](const Member* one) { return one != &member && !is_sound(*one); };
  if (std::count_if(course_.members.begin(), course_.members.end(), is_other_unsound) > 1 &&
      course_.findings.exempt(Exemption::damage_waits_for_repair))
    return;
  const bool is_repairing = !is_sound(member);
  if (may_damage(member, action.kind) || (is_repairing && action.kind != ActionKind::lost_disk)) strike(action);
}

// The quarantine takes exactly the space that the member lacks. This lasts into the recovery phase, since only the member can end it.
void RepairRun::keep_disk_full(Member& member) {
  if (course_.is_inspecting) return;
  const std::vector<io::sim::FileStanding> files = member.node().files();
  const auto is_quarantined = [](const io::sim::FileStanding& file) { return file.is_there && file.path.starts_with("quarantine/"); };
  const bool is_full = std::any_of(files.begin(), files.end(), is_quarantined);
  member.node().disk_faults().is_full = is_full;
  if (!is_full) return;
  course_.oracles.calm().on_late_fault();
  course_.sim.after(kDamageLookInterval, [this, &member] { keep_disk_full(member); });
}

bool RepairRun::is_voter(const Member& member) const {
  const Configurations& configurations = course_.oracles.configurations();
  if (configurations.committed() == nullptr) return false;
  const raft::Member* const listed = configurations.committed()->configuration.find(configurations.id_of(member.name()));
  return listed != nullptr && !listed->is_learner && !listed->is_leaving;
}

// If operators change the membership, a machine may be idle, or have a learner, without any repair.
bool RepairRun::is_sound(const Member& member) const {
  if (!member.is_in_use()) return true;
  return (course_.plan.spares > 0 || is_voter(member)) && course_.oracles.ledger().is_whole(member.name());
}

// A disk may also be lost in the middle of its repair.
bool RepairRun::may_damage(const Member& member, ActionKind kind) const {
  const std::optional<base::LogIndex> from = course_.tenant.repairs_from();
  const bool has_served =
      std::all_of(course_.members.begin(), course_.members.end(), [](const Member* one) { return one->has_served() || !one->is_in_use(); });
  if (!from || !has_served) return false;
  const auto is_a_voter = [this](const Member* one) { return is_voter(*one); };
  if (course_.plan.spares > 0 && std::count_if(course_.members.begin(), course_.members.end(), is_a_voter) < 3) return false;
  if (kind != ActionKind::lost_disk) return member.is_ready() && course_.oracles.applied(member.name()) >= *from;
  // An empty voter of which a peer has no record is beyond the fault model.
  const auto knows_it = [&](const Member* other) { return other == &member || other->has_recorded(member); };
  return !is_voter(member) || std::all_of(course_.members.begin(), course_.members.end(), knows_it);
}

void RepairRun::strike(const Action& action) {
  waited_ = {};
  course_.members[action.member]->begin(struck_.emplace_back(action));
  course_.aimed.on_event(action.member, "repair_disk_fault");
}

void RepairRun::try_next_damage() {
  if (course_.is_calm && course_.findings.exempt(Exemption::damage_waits_for_repair)) return;
  const Action next = waiting_.front();
  const auto other = std::find_if(course_.members.begin(), course_.members.end(),
                                  [&](const Member* one) { return one->number() != next.member && !is_sound(*one); });
  if (other == course_.members.end() && may_damage(*course_.members[next.member], next.kind)) {
    waiting_.pop_front();
    strike(next);
  } else if (other != course_.members.end() && is_voter(**other) && may_damage(**other, ActionKind::bit_rot)) {
    // Some damage is harmless, and never noticed. Then that member gets a fault that it must notice.
    waited_ += kDamageLookInterval;
    const ActionKind kind = self_repair_of(course_.plan) > 1 ? ActionKind::lost_disk : ActionKind::bit_rot;
    const auto id = static_cast<std::uint32_t>(20'000 + struck_.size());
    if (waited_ >= kNoticedWithin && may_damage(**other, kind))
      strike({.id = id, .kind = kind, .at = next.at, .member = (*other)->number(), .part = Part::store});
  }
  if (!waiting_.empty()) course_.sim.after(kDamageLookInterval, [this] { try_next_damage(); });
}

std::string RepairRun::obstacle() const {
  for (Member* const member : course_.members) {
    if (!member->is_in_use()) continue;
    if (member->is_gone()) return "member " + member->name() + " has stopped instead of repairing itself: " + *member->is_gone();
    if (member->node().disk_faults().is_full) return "member " + member->name() + " keeps its quarantine on a full disk";
    if (!member->is_ready()) return "member " + member->name() + " does not serve";
    if (course_.plan.spares == 0 && !is_voter(*member)) return "member " + member->name() + " is not a voter";
  }
  return {};
}

bool RepairRun::has_refusal() const {
  return std::any_of(course_.members.begin(), course_.members.end(), [](const Member* one) { return one->is_gone().has_value(); });
}

void RepairRun::at_end() const {
  if (const std::string what = obstacle(); !what.empty())
    course_.findings.report(VerdictKind::liveness, kName, "long after all faults have ended, " + what, {});
}

}  // namespace sim
