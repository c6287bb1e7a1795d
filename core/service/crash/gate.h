// core/service/crash/gate.h: keeps a member from running an entry in which it has died (docs/decisions/0020-crashed-handlers.md).
//
// Each crash record of an entry is in one of these states:
//
//   blocked     The member promises not to run the entry, so a leader may decide to skip it.
//   retrying    This is another build, or the operator has asked. The member makes no promise, and waits for a `retry` in the log. That
//               voids its earlier promises: either a `skip` precedes it, or none is based on them.
//   removed     The log has a `skip` of the record's step or this member's `retry`, or a snapshot has passed the entry.
//
// Invariants:
//   - The member runs no entry at or after the index of a record that it has. So it never completes what a record says it has not.
//   - A handler is skipped only by a committed `skip` of its entry.
//   - While the member has a pending record, only the snapshot of a *source* replaces its store: a member whose state a majority of the
//     voters has confirmed, or that the operator has named. A new process knows no source.
//
// If the process dies, the next one finds the record blocked, or finds none. The entry runs only on a turn after the durable removal.
//
// A record of a handler outside the log is removed at once, and is *uncounted* until the log has its crash.
//
// Work that throws has no record, and the member goes on. But a fixed build would succeed where this one has failed. So the member keeps
// such an error in memory, as *unconfirmed*, until the log has a `confirm_error` (recovery/build_monitor.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/state/machine.h"
#include "core/replica/amendments.h"
#include "core/service/command.h"
#include "core/service/crash/record.h"

namespace service::inline lockstep_internal {

class CrashGate final : public replica::ApplyGate {
 public:
  // Both references outlive it.
  CrashGate(const io::World& world, const node::Machine& machine, std::string_view build, std::size_t reported_errors);

  std::uint64_t build() const { return build_; }

  // Reads the records, unless it has. Returns false if it must be called again later. An error is the disk's.
  base::Result<bool> load();
  // The record of the first entry that this member has died in and not passed since. Null if there is none.
  const CrashRecord* pending() const;
  // A record of that entry says that its handler has returned.
  bool has_pending_returned() const;
  // That entry is committed, and is the next one to apply.
  bool has_reached_pending() const;
  // Returns a nonzero ID while the pending record is retrying. The `retry` in the log must have this ID.
  std::uint64_t retry_id() const;
  // Requires: pending() is not null.
  void retry();
  // The sources for the pending record, which both require.
  void set_sources(std::set<base::MemberId> members);
  std::set<base::MemberId> sources() const;
  // The last snapshot that was accepted came from a source.
  bool is_snapshot_confirmed() const { return is_snapshot_confirmed_; }
  // The last member that has offered a snapshot.
  base::MemberId offered_by() const { return offered_by_; }

  // Crashes of this build outside the log, oldest first.
  const std::vector<CrashRecord>& uncounted() const { return uncounted_; }
  void on_counted();

  using Step = std::pair<base::LogIndex, std::uint64_t>;
  // The oldest ones. An error that no majority confirms within a minute is forgotten.
  std::vector<Step> unconfirmed_errors();

  // --- for the machine ---
  // The cluster's decisions about the entry that was admitted last. The views last for this turn.
  const std::vector<CrashCommand>& skips() const { return skips_; }
  bool has_confirmed_error(std::uint64_t step) const { return confirmed_errors_.contains(step); }
  // The work of this step of that entry has failed.
  void on_error(std::uint64_t step);
  void on_confirmed(const CrashCommand& error) { unconfirmed_errors_.erase({error.entry, error.step}); }
  void on_store_replaced() { unconfirmed_errors_.clear(); }
  // The record to write if the process dies in this handler now.
  CrashRecord record_in_log(std::string_view handler, const replica::Command& command, std::uint64_t step) const;
  CrashRecord record_outside_log(std::string_view handler, HandlerRole role, std::uint64_t request) const;

  // replica::ApplyGate
  std::optional<base::LogIndex> amended_entry(std::string_view command) const override;
  base::Result<bool> admit(const Request& request) override;
  bool accepts_snapshot(base::MemberId from) override;

 private:
  void check_invariants() const;
  void forget_old_errors();
  bool is_released(const CrashRecord& record, const Request& request);
  base::Status remove(const CrashRecord& record);

  const io::World& world_;
  const node::Machine& machine_;
  const std::uint64_t build_;
  const std::size_t reported_errors_;
  bool is_loaded_ = false;
  bool has_lost_row_ = false;         // the previous process
  std::vector<CrashRecord> records_;  // the records for log entries, sorted
  std::vector<CrashRecord> uncounted_;
  // No earlier process of this member has completed an entry from here on.
  base::LogIndex never_completed_from_ = CrashRecord::kNoPromise;
  base::LogIndex held_;      // the last entry that a record has held back
  base::LogIndex retrying_;  // the entry whose record is retrying
  std::uint64_t retry_id_ = 0;
  std::optional<base::Instant> removed_at_;  // the turn in which a record was last removed
  std::vector<CrashCommand> skips_;
  std::set<std::uint64_t> confirmed_errors_;                     // steps of the admitted entry
  std::map<Step, base::Instant> unconfirmed_errors_;             // with the time of each
  base::LogIndex admitted_;                                      // the entry that may run
  std::pair<base::LogIndex, std::set<base::MemberId>> sources_;  // with the entry that they are for
  bool is_snapshot_confirmed_ = false;
  base::MemberId offered_by_;
};

}  // namespace service
