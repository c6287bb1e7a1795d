// core/service/state/version_keeper.h: evaluates the command that raises the service's version and stores its schema, and keeps this build from
// a state that is too old for it.
//
// Invariants:
//   - The version never falls, and each hook is started once, with the version that it names.
//   - Between entries, each table in Header::begun_tasks has rows or failed work.
//   - `$schema` has at most one row. Each stored schema has the generation after its predecessor's.
//   - While too_old_version() is not 0, the member applies no command.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/service/state/build_check.h"
#include "core/service/state/scheduler.h"

namespace service::inline lockstep_internal {

class VersionKeeper {
 public:
  // All references outlive it.
  VersionKeeper(State& state, HandlerRunner& handlers, Scheduler& work, const BuildCheck& build_check)
      : state_(state), handlers_(handlers), work_(work), build_check_(build_check) {}

  // A new version would forbid the rollback that may end a CORRUPT alarm.
  bool is_frozen() const;
  // Returns the version that the state has or would get, if this build's oldest_version() excludes it, and otherwise 0.
  std::uint64_t too_old_version() const;
  // Passes the stored schema to the process's watch.
  void report_schema() const;

  // Call it with the next command, before too_old_version() decides about that.
  void look_ahead(std::string_view command);
  void on_store_replaced() { held_version_ = 0; }
  // Returns the reason why this build cannot apply a `set_version`, or with `runs_hooks` why it cannot evaluate one.
  base::Status check(const Command& command, bool runs_hooks) const;
  // Evaluates one that check() accepts. An error is the disk's.
  base::Status set_version(EntryContext& entry);
  void ignore_tasks(EntryContext& entry);
  // Call it at the end of each entry.
  void forget_finished_tasks();

 private:
  bool sets_too_old_version(const Command& command) const;
  bool takes_effect(const StoredSchema& next) const;
  base::Status check_hooks(const Command& command) const;
  bool store_schema(EntryContext& entry);

  State& state_;
  HandlerRunner& handlers_;
  Scheduler& work_;
  const BuildCheck& build_check_;
  std::uint64_t held_version_ = 0;  // not 0: the next entry sets this version, which is too old
};

}  // namespace service
