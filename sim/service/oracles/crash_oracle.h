// sim/service/oracles/crash_oracle.h: checks the cluster's decisions about handlers that have crashed.
//
//   - A handler that runs for an entry has a record that names its request or its work.
//   - A member keeps such a record until the cluster has counted it.
//   - A request or some work kills each member about once, and a handler that always crashes elsewhere is disabled after a few crashes.
//   - The cluster does not enable a handler by itself while a member still runs the build in which it has crashed.
//   - A member blames a handler after three deaths without a record at one place that has not returned between them, or after ten
//     consecutive ones in one handler, and never after fewer.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/log_entry.h"
#include "core/service/command.h"
#include "core/service/crash/record.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class CrashOracle {
 public:
  static constexpr std::string_view kName = "crashed handlers";
  static constexpr std::string_view kPromise = "the cluster counts each crash, and no handler crashes for ever";

  // Both references outlive it.
  CrashOracle(std::uint32_t machine_count, Findings& findings, Counts& counts)
      : machine_count_(machine_count), findings_(findings), counts_(counts) {}

  void on_committed(const base::Entry& entry);
  // The member's process has this build. Call it only if the membership never changes.
  void on_build(const std::string& member, std::uint64_t build) { builds_[member] = build; }
  void on_enable_requested(const std::string& handler) { enabled_.insert(handler); }
  // The operator runs failed work again, which may crash again.
  void on_retry_requested() { command_crashes_.clear(); }
  // A handler runs for an entry, or a process has died in one and has written its record.
  void on_evaluating(std::string_view handler, const ::service::CrashRecord& record);
  void on_crash(std::string_view handler, const ::service::CrashRecord& record);
  // The process has found this record of a command at its start, and has removed it since.
  void on_record_removed(const ::service::CrashRecord& record);

  void on_death_without_record(std::uint32_t member, const ::service::CrashRecord& place);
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

  using Place = std::tuple<std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t>;
  static Place place_of(const ::service::CrashRecord& at) { return {at.request_id, at.step, at.build, at.handler}; }

  const std::uint32_t machine_count_;
  Findings& findings_;
  Counts& counts_;
  std::set<std::uint64_t> counted_;  // the IDs of crashes
  // These count since the last enabling.
  std::map<Place, std::uint32_t> command_crashes_;
  std::map<std::string, std::map<std::uint64_t, std::uint32_t>> other_crashes_;  // by handler and build
  std::map<std::string, std::uint64_t> builds_;                                  // of each member's last process
  std::map<std::string, std::set<std::uint64_t>> first_crash_builds_;            // by handler
  std::set<std::string> enabled_;                                                // the handlers that may have been enabled before
  std::map<std::pair<std::uint32_t, Place>, int> deaths_;                        // without a record, by member
  std::map<std::pair<std::uint32_t, Place>, int> open_deaths_;                   // those since the place has last returned there
  std::map<std::uint32_t, std::pair<std::uint64_t, int>> series_;                // the handler of a member's last deaths, and their number
  std::set<std::uint32_t> has_old_note_;                                         // members
  std::map<std::uint32_t, std::pair<Place, int>> last_deaths_;                   // those in a row, by member
};

}  // namespace sim::service
