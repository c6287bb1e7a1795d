// core/service/state/scheduler.h: decides when work (work.h) runs, and what becomes of work that has not succeeded.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/state/deadlines.h"
#include "core/service/state/earlier/earlier_work.h"
#include "core/service/state/handler_runner.h"

namespace service::inline lockstep_internal {

class Scheduler {
 public:
  // All references outlive it.
  Scheduler(const io::World& world, State& state, HandlerRunner& handlers, CrashCounter& crashes);

  // No timer, task or outbox may run: a restore holds them, or a new cluster still lacks the rows and indexes of its last version.
  bool holds_work() const { return state_.header().is_held || (state_.rules().keeps_work && !state_.is_founded()); }
  // Whether the reason of parked work still holds. `entry` is the one that is being applied, if any.
  bool still_waits(const Deadline& parked, bool may_grow, const EntryContext* entry = nullptr) const;
  // The work that a tick would run first, or that behind `after`. nullopt if all is parked, or if an alarm keeps it from running.
  std::optional<Deadline> next(bool may_grow, const Deadline* after = nullptr, const EntryContext* entry = nullptr) const;
  // The time that the table's timers have taken lately, each. Until one has fired on this member, it is a whole share of a turn.
  base::Duration cost(std::string_view table) const;
  // The work that has failed, and the hooks that wait.
  std::vector<FailedWork> failed() const;
  // A hook has not had its turn, or has crashed.
  bool has_pending_hook() const;
  EarlierWork& earlier() { return earlier_; }
  const EarlierWork& earlier() const { return earlier_; }

  // These apply commands, and leave their last changes in the entry's transaction. An error is the disk's.
  base::Status tick(EntryContext& entry);
  base::Status take_result(EntryContext& entry);
  // A part of `set_version`.
  base::Status start_hook(EntryContext& entry, std::string_view name);

 private:
  base::Status fire(EntryContext& entry, Deadline timer);
  base::Result<std::string> attempt(EntryContext& entry, const Work& work, std::optional<std::size_t> allowed_bytes);
  void park(EntryContext& entry, const Work& work, const Deadline& place);

  const io::World& world_;
  State& state_;
  HandlerRunner& handlers_;
  CrashCounter& crashes_;
  EarlierWork earlier_;
  std::vector<base::Duration> costs_;  // by table; they differ between members
};

}  // namespace service
