// core/service/state/executor.h: evaluates one command on the pending state, at any feature level, and encodes its outcome.
//
// It passes the command to one of these parts:
//
//   Calls           writes, sessions and edits
//   Scheduler       timers, tasks, hooks and the results of outboxes
//   VersionKeeper   the version and the stored schema
//   CrashCounter    the crashes that refuse a request or disable a handler
//
// They run the user's code through the HandlerRunner, see one State, and share nothing else but the EntryContext.
//
// Invariant: an evaluation changes nothing but the pending state, and calls no listener.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "core/replica/state_machine.h"
#include "core/service/state/calls.h"
#include "core/service/state/version_keeper.h"

namespace service::inline lockstep_internal {

// Decodes a command as decode() does, but also returns nullopt for a malformed CrashCommand or result.
std::optional<Command> decode_checked(std::string_view bytes);

class Executor {
 public:
  // All references outlive it. `build` is this member's.
  Executor(State& state, HandlerRunner& handlers, CrashCounter& crashes, Calls& calls, Scheduler& work, VersionKeeper& versions,
           std::uint64_t build)
      : state_(state), handlers_(handlers), crashes_(crashes), calls_(calls), work_(work), versions_(versions), build_(build) {}

  // Without a gate, the disks have enough space.
  void set_disk_gate(DiskGate* gate) { disk_ = gate; }

  // Returns the reason why this build cannot evaluate the command.
  base::Status check(const Command& command) const;
  // The pause that the followers should allow while it is evaluated; 0 unless it runs a slow handler.
  base::Duration pause_for(const Command& command) const;

  // Each of these requires a State::Evaluation, and ends its entry. It appends that entry, with the outcome, to `record`. An error is the
  // disk's. `command` is `logged.bytes` decoded, and has the entry's stamp.
  // With `fetch`, a cold row abandons the evaluation. That fails too, but leaves `record` and the pending state as they were.
  base::Status evaluate(const replica::Command& logged, const Command& command, RunPlace place, bool is_reported, std::string& record,
                        RowFetch* fetch = nullptr);
  // For EarlierWork::has_restored_skips().
  void renumber_skips(base::EntryId id, std::string& record);

 private:
  base::Status execute(EntryContext& entry, std::string_view bytes);
  void erase_dropped_rows(EntryContext& entry);
  // Returns false if it has replaced the entry's outcome by a refusal.
  base::Result<bool> keep_if_disks_have_room(EntryContext& entry);
  void refuse_for_disks(EntryContext& entry, bool only_erases);
  void finish(EntryContext& entry, base::EntryId id, std::string_view command, std::string& record);

  State& state_;
  HandlerRunner& handlers_;
  CrashCounter& crashes_;
  Calls& calls_;
  Scheduler& work_;
  VersionKeeper& versions_;
  const std::uint64_t build_;
  DiskGate* disk_ = nullptr;
  // These are of the current entry, and keep their memory for the next.
  Header before_;
  Answer answer_;
};

}  // namespace service
