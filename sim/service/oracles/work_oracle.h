// sim/service/oracles/work_oracle.h: checks that a service still works, however well its members agree with each other.
//
// These are promises, and not the rules that keep them. So they hold a rule to account that the members and the replay have in common.
//
// At each entry:
//   - A timer, a task or an outbox request leaves a member's table only because its handler has succeeded, or because a handler, an edit, an
//     operator's discard or a drop has named it.
//   - Work whose handler has succeeded leaves its table.
//   - No hook runs twice, or before a hook of an earlier version.
//   - The version does not rise during a CORRUPT alarm.
//   - A cluster that has only today's builds serves only by today's rules.
// At the end, when the builds are correct and the operator has followed the members' advice:
//   - Every hook up to the cluster's version has run, every index is complete, and no failed work is left.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "sim/service/model/replay.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

// Whether the row shows work that has failed, or a hook that waits. An operator can see each such row.
bool is_failed_work(const std::string& table, std::string_view key);

class WorkOracle {
 public:
  static constexpr std::string_view kName = "kept work";
  static constexpr std::string_view kPromise = "each hook runs once, each index becomes complete, and no timer, task or result vanishes";

  // All references outlive it.
  WorkOracle(const Workload& workload, const Replay& replay, Findings& findings);

  // Call it after the replay has applied the entry.
  void on_applied(base::LogIndex index, const Replay::Effect& effect);
  // Call it with the changes of the first member that applies the entry, and with what the reference's handlers have done in it.
  void check_changes(const base::Entry& entry, const Changes& changes, const Reference::Settled& settled, std::uint32_t version) const;
  // From now on, all members run today's build.
  void expect_newest_level() { expects_newest_level_ = true; }
  // Describes work that is not done in these tables; empty if there is none.
  std::string find_unfinished(const Tables& tables) const;

 private:
  void on_event(base::LogIndex index, const Replay::WorkEvent& event);
  // The first one below this version that is not settled, or null.
  const lockstep::detail::Hook* missing_hook(std::uint32_t end_version) const;

  const Definition& definition_;
  const Replay& replay_;
  Findings& findings_;
  std::uint32_t version_ = 0;
  std::set<std::string> settled_hooks_;   // they have run, or were given up
  std::set<std::string> optional_hooks_;  // the previous release has their version, but not them
  std::set<std::string> failed_rows_;     // the keys of failed work in `$parked`
  bool expects_newest_level_ = false;
};

}  // namespace sim::service
