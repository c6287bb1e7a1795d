// sim/repair_run.h: times the disk faults of a run whose members repair themselves, and checks that all members are back at its end.
//
// A disk fault waits until all other members are sound voters again. So one run can destroy every disk in turn, and must lose nothing.
//
// A second fault (sim/plan/second_faults.h) does not wait. If it leaves no sound quorum, a member may refuse its repair. Until one does,
// the run must still make progress, so members cannot wait for each other forever.
#pragma once

#include <deque>
#include <string>

#include "sim/member.h"

namespace sim::inline lockstep_internal {

class RepairRun {
 public:
  static constexpr std::string_view kName = "repaired";
  // `course` outlives it.
  explicit RepairRun(Course& course) : course_(course) {}

  // Requires: the action corrupts a disk.
  void add(const Action& action);
  // A full disk also stays full for as long as the member keeps its quarantine. Requires: not an action on links.
  void add_second(const Action& action);
  // Returns an empty string if every member serves as a voter. Otherwise it describes one that does not.
  std::string obstacle() const;
  // A member has stopped instead of repairing itself.
  bool has_refusal() const;
  void at_end() const;
  std::uint64_t fault_count() const { return struck_.size(); }

 private:
  void try_next_damage();
  bool is_voter(const Member& member) const;
  bool is_sound(const Member& member) const;
  bool may_damage(const Member& member, ActionKind kind) const;
  void strike(const Action& action);
  void keep_disk_full(Member& member);

  Course& course_;
  std::deque<Action> waiting_;
  std::deque<Action> struck_;  // a member may refer to these
  base::Duration waited_{};    // by the first waiting fault, for a member that serves with unnoticed damage
};

}  // namespace sim
