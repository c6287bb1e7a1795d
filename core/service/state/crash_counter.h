// core/service/state/crash_counter.h: counts the crashes of handlers in the replicated rows, and says which handlers may still run.
//
// Invariant: each skip of an entry leaves a row in `$skipped` and counts one crash, whether or not the entry has reached that step.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/service/crash/own_crashes.h"
#include "core/service/state/earlier/amended_steps.h"
#include "core/service/state/entry_context.h"
#include "core/service/state/state.h"

namespace service::inline lockstep_internal {

class CrashCounter {
 public:
  // All references outlive it.
  CrashCounter(State& state, const OwnCrashes& own, const AmendedSteps& amended) : state_(state), own_(own), amended_(amended) {}

  // Returns false if the handler is disabled, or if this member has died in it and the log does not have that yet.
  bool may_run_outside_log(std::string_view handler, HandlerRole role) const;
  // The handler's crashes, with those in the earlier steps of `entry`, which may be null.
  CrashedHandler crashes_of(std::string_view handler, HandlerRole role, const EntryContext* entry) const;
  bool is_disabled(std::string_view handler, HandlerRole role, const EntryContext* entry) const;
  // Returns true, and notes that in `entry`, if the cluster has skipped the running step.
  bool skips_step(EntryContext& entry, const RunningHandler& which) const;
  // Whether the cluster has confirmed that the running step throws.
  bool has_confirmed_error(const EntryContext& entry) const;
  // Fails if the command skips an entry that this member has applied.
  base::Status check_skip_was_seen(std::string_view command) const;

  // Call it at the end of each entry.
  void add_skips(EntryContext& entry);
  // The work `id` has failed with an error. That counts as one crash, however often the same work fails.
  void count_error(EntryContext& entry, std::string_view handler, std::uint64_t id);
  // These two apply the commands of their names.
  void count_crash(EntryContext& entry, const CrashCommand& crash);
  void enable(EntryContext& entry);

 private:
  Crash crash_now(std::uint64_t role, std::uint64_t request) const;
  const std::vector<CrashCommand>& skips_of(const EntryContext* entry) const;
  void count(EntryContext& entry, const CrashCommand& command, const Crash& crash);

  State& state_;
  const OwnCrashes& own_;
  const AmendedSteps& amended_;
};

// The request_hash() of a method's run, the ID of some work, or 0.
std::uint64_t request_of(const RunningHandler& which);

}  // namespace service
