// sim/service/work_oracle.h: checks that a service still works, however well its members agree with each other.
//
// At each entry:
//   - No hook runs twice, or before a hook of an earlier version.
//   - The version does not rise during a CORRUPT alarm.
//   - A timer that must wait keeps its deadline.
//   - Work whose handler has crashed is in the list of failed work, until it has run again or an operator has discarded it.
// At the end, when the builds are correct and the operator has followed the members' advice:
//   - Every hook up to the cluster's version has run, every index is complete, and no failed work is left.
#pragma once

#include <set>
#include <string>

#include "sim/service/replay.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class WorkOracle {
 public:
  static constexpr std::string_view kName = "kept work";
  static constexpr std::string_view kPromise = "each hook runs once, each index becomes complete, and no timer, task or result vanishes";

  // All references outlive it.
  WorkOracle(const Workload& workload, const Replay& replay, Findings& findings);

  // Call it after the replay has applied the entry.
  void on_applied(base::LogIndex index, const Replay::Effect& effect);
  // Describes work that is not done in these tables; empty if there is none.
  std::string find_unfinished(const Tables& tables) const;

 private:
  void on_event(base::LogIndex index, const Replay::WorkEvent& event);
  bool has_old_rules() const;
  // The first one below this version that is not settled, or null.
  const lockstep::detail::Hook* missing_hook(std::uint32_t end_version) const;

  const Definition& definition_;
  const Replay& replay_;
  Findings& findings_;
  std::uint32_t version_ = 0;
  std::set<std::string> settled_hooks_;   // they have run, or were given up
  std::set<std::string> optional_hooks_;  // the previous release has their version, but not them
  std::multiset<std::string> crashed_;    // the handlers of other work that is still owed
  std::set<std::string> failed_rows_;     // the keys in `$failed`
};

}  // namespace sim::service
