// sim/service/oracles/crash_oracle.h: checks the cluster's decisions about handlers that have crashed.
//
//   - No entry is skipped after any member has completed it. Only such a member can have acknowledged it.
//   - No member completes a handler that the cluster has skipped.
//   - A member that was down while work threw, and until that error was confirmed, does not run that work.
//   - A handler that always crashes outside the log is disabled after a few crashes of each member.
//   - The cluster does not enable a handler by itself while a member still runs the build in which it has crashed.
//   - A member blames a handler after three deaths without a record at one place that has not returned between them, or after ten
//     consecutive ones in one read handler, and never after fewer.
//
// What a committed entry does is open until a member has applied it, since a later entry may skip its handler. So this class holds the
// committed entries back from the reference until then.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/log_entry.h"
#include "core/service/command.h"
#include "core/service/crash/record.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class CrashOracle {
 public:
  static constexpr std::string_view kName = "crashed handlers";
  static constexpr std::string_view kPromise =
      "a write that may have been acknowledged is never skipped automatically, all members skip the same, and no handler crashes for ever";

  // Both references outlive it.
  CrashOracle(std::uint32_t machine_count, Findings& findings, Counts& counts)
      : machine_count_(machine_count), findings_(findings), counts_(counts) {}

  void on_committed(const base::Entry& entry);
  struct Decided {
    base::Entry entry;
    std::vector<::service::CrashCommand> skips;  // they point into entries that this class keeps
  };
  // A member has applied this entry. Returns the entries that no member had applied before.
  std::vector<Decided> on_applied(base::LogIndex index);
  bool was_completed(base::LogIndex index) const { return index <= completed_; }
  bool was_skipped(base::LogIndex entry, std::uint64_t step) const { return skipped_steps_.contains({entry, step}); }

  // The handler of this step has returned on a member.
  void on_handler_returned(const std::string& member, base::LogIndex entry, std::uint64_t step);
  void on_process_ended(const std::string& member) { absences_[member].first = committed_; }
  void on_process_started(const std::string& member) { absences_[member].second = committed_; }
  // The member's process has this build. Call it only if the membership never changes.
  void on_build(const std::string& member, std::uint64_t build) { builds_[member] = build; }
  void on_enable_requested(const std::string& handler) { enabled_.insert(handler); }
  void on_crash_outside_log(std::string_view handler, std::uint64_t build);

  void on_death_without_record(std::uint32_t member, const ::service::CrashRecord& place);
  // The handler has returned, but its write is not stored. So it returns again after each such death, which does not clear them.
  void on_death_while_storing(std::uint32_t member, const ::service::CrashRecord& place);
  void on_returned_at(std::uint32_t member, const ::service::CrashRecord& place);
  // The member has made a record from its note.
  void on_blamed(std::uint32_t member, const ::service::CrashRecord& place);
  // The member's earlier deaths need not count any more.
  void on_deaths_settled(std::uint32_t member) { last_deaths_.erase(member); }
  // A power loss has brought back an earlier note of the member, with its counts.
  void on_old_note(std::uint32_t member);
  int deaths_since_return(std::uint32_t member, const ::service::CrashRecord& place) const;

 private:
  void check_enabled(const std::string& handler, base::LogIndex index);

  using Place = std::tuple<base::LogIndex, std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t>;
  static Place place_of(const ::service::CrashRecord& at) { return {at.entry, at.request_id, at.step, at.build, at.handler}; }

  const std::uint32_t machine_count_;
  Findings& findings_;
  Counts& counts_;
  base::LogIndex committed_;
  base::LogIndex completed_;       // by any member
  std::deque<base::Entry> open_;   // the committed entries after that
  std::vector<base::Entry> kept_;  // the skips
  std::multimap<base::LogIndex, ::service::CrashCommand> skips_;
  std::set<std::pair<base::LogIndex, std::uint64_t>> skipped_steps_;
  base::Term term_;
  base::LogIndex term_began_;
  std::map<std::pair<base::LogIndex, std::uint64_t>, base::LogIndex> confirmed_errors_;  // with the index of the confirmation
  std::map<std::string, std::pair<base::LogIndex, base::LogIndex>> absences_;  // the commit index before and after each member's last one
  std::map<std::string, std::map<std::uint64_t, std::uint32_t>> crashes_outside_log_;  // by handler and build, since its last enabling
  std::map<std::string, std::uint64_t> builds_;                                        // of each member's last process
  std::map<std::string, std::set<std::uint64_t>> first_crash_builds_;                  // by handler
  std::set<std::string> enabled_;                                                      // the handlers that may have been enabled before
  std::map<std::pair<std::uint32_t, Place>, int> deaths_;                              // without a record, by member
  std::map<std::pair<std::uint32_t, Place>, int> open_deaths_;                         // those since the place has last returned there
  std::map<std::uint32_t, std::pair<std::uint64_t, int>>
      series_;                                                  // the handler of a member's last deaths outside the log, and their number
  std::set<std::pair<std::uint32_t, Place>> storing_;           // the places with a death after their return
  std::set<std::uint32_t> has_old_note_;                        // members
  std::map<std::uint32_t, std::pair<Place, int>> last_deaths_;  // those in a row, by member
};

}  // namespace sim::service
