// core/service/state/build_check.h: keeps a new build from changing the store until it has shown that it does what the previous one did.
//
//   replaying   Another build has applied entries that the store lacks. This one must reach the same state hash at the last of them.
//   comparing   recovery/start_check.h compares the indexes and copies with this build's functions. The member applies no command.
//   passed      The member notes each entry that it applies.
//
// Invariant: if the note is another build's, neither the note nor the store's files change before `passed`, and the member serves no client.
// So if the process dies or refuses before that, either build finds the directory as the previous one has left it. Raft goes on meanwhile,
// and snapshots come from the files.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "core/node/state/machine.h"
#include "core/service/crash/applied_note.h"

namespace service::inline lockstep_internal {

// The operator's flags.
struct SkippedChecks {
  bool replay = false;
  bool indexes = false;
  bool schema = false;  // and as a leader, it replaces a stored schema that it does not fit
};

class BuildCheck {
 public:
  // Both references outlive it.
  BuildCheck(const io::World& world, node::Machine& machine, std::uint64_t build) : world_(world), machine_(machine), build_(build) {}

  // Call it before the store opens. `note` may be null.
  void configure(AppliedNote* note, SkippedChecks skipped);
  // Call it once the store is open, and before any command is applied. Later calls have no effect.
  void begin();
  // Call it after each command. An error means that the member must stop.
  base::Status on_applied();
  // The note's state cannot be reached: its entry is of another log, an operator has skipped an entry, or a snapshot has come.
  void forget_noted_entry() { noted_.entry = {}; }
  void on_store_replaced();
  // It is called within on_store_replaced(), and may be empty.
  void set_store_listener(std::function<void()> listener) { store_listener_ = std::move(listener); }
  // Until the next pass(), the tables must not change. Requires: !is_replaying(), or the store was just replaced.
  void set_comparing(std::uint64_t rows_left) { rows_left_ = rows_left; }
  // Requires: !is_replaying().
  void pass();
  // Later processes of this build need not compare the rows. Requires: has_passed().
  void trust();

  bool is_replaying() const { return has_failed_ || (withholds() && machine_.applied() < noted_.entry.index); }
  bool is_comparing() const { return rows_left_.has_value(); }
  std::uint64_t rows_left() const { return rows_left_.value_or(0); }
  bool has_passed() const { return has_passed_ && !is_comparing(); }
  bool is_trusted() const { return noted_.has_checked_indexes == kAllRowsMatched; }
  bool withholds() const { return stored_.has_value(); }
  // The index and the hash of the state in the files. Requires: withholds().
  const std::pair<base::LogIndex, base::Hash128>& stored() const { return *stored_; }
  base::EntryId noted_entry() const { return noted_.entry; }
  const SkippedChecks& skipped() const { return skipped_; }

 private:
  AppliedState current_state() const;
  void withhold();

  const io::World& world_;
  node::Machine& machine_;
  const std::uint64_t build_;
  AppliedNote* note_ = nullptr;
  SkippedChecks skipped_;
  std::function<void()> store_listener_;

  AppliedState noted_;  // the previous process's, until this one has applied more
  std::optional<std::pair<base::LogIndex, base::Hash128>> stored_;
  std::optional<std::uint64_t> rows_left_;  // while it compares
  bool has_begun_ = false;
  bool has_failed_ = false;
  bool has_passed_ = false;
};

}  // namespace service
