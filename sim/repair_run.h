// sim/repair_run.h: times the disk faults of a run whose members repair themselves, and checks that all members are back at its end.
//
// A disk fault waits until all other members are sound voters again. So one run can destroy every disk in turn, and must lose nothing.
#pragma once

#include <deque>
#include <string>

#include "sim/member.h"

namespace sim {

class RepairRun {
 public:
  static constexpr std::string_view kName = "repaired";
  // `course` outlives it.
  explicit RepairRun(Course& course) : course_(course) {}

  // Requires: the action corrupts a disk.
  void add(const Action& action);
  // Empty if every member serves as a voter. Otherwise it describes one that does not.
  std::string obstacle() const;
  // No member has refused its repair, and the voters with sound disks are a quorum.
  bool has_sound_quorum() const;
  void at_end() const;
  std::uint64_t fault_count() const { return struck_.size(); }

 private:
  void look();
  bool is_voter(const Member& member) const;
  bool is_sound(const Member& member) const;
  bool may_damage(const Member& member, ActionKind kind) const;
  void strike(const Action& action);

  Course& course_;
  std::deque<Action> waiting_;
  std::deque<Action> struck_;  // a member may refer to these
  base::Duration waited_{};    // by the first waiting fault, for a member that serves with unnoticed damage
};

}  // namespace sim
