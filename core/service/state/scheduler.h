// core/service/state/scheduler.h: the life cycle of *work*: timers, the steps of tasks, hooks, and the results of outboxes.
//
// Work stays in its table until it has succeeded, or until a write or an operator removes it by name. Meanwhile it has one of two states:
//
//                     it is due, but cannot run, or fails
//   accepted -> ready -----------------------------------> parked, with a reason
//                 |                                          |   ^
//                 | succeeds, is cancelled                   |   | runs again, and cannot or fails
//                 v                                          v   |
//               gone <-------------------------------------- its reason ends, or an operator retries it
//                     succeeds, is cancelled or discarded
//
//   reason        it holds while
//   held          a restore holds the work, or a new cluster is not ready
//   full          the leader marks its ticks, because it has no room (growth.h)
//   $NAME         that index or migration is not complete
//   disabled      the handler has crashed or failed twice, and the cluster has not forgotten that
//   error, crash  no operator has retried it. For a fill and a crashed hook, on which the version waits: the cluster remembers the failure
//   queued        a hook that came before this one is pending
//
// still_waits() is that table. A result that only has to wait is not parked: its request stays ready, and the leader proposes it again.
//
// Parked work keeps its deadline, costs nothing, and runs before all work with later deadlines. Each change of state is part of an entry, so
// a process may die at any point. invariants.h checks the rows.
#pragma once

#include <cstddef>
#include <cstdint>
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

  // They may not run, because a restore holds them, or a new cluster still lacks the rows and indexes of its last version.
  bool holds_outboxes() const { return state_.header().is_held || !state_.is_founded(); }
  bool holds_timers() const { return (state_.header().is_held && !state_.header().holds_only_outboxes) || is_founding(); }
  // Whether the reason of parked work still holds. `entry` is the one that is being evaluated, if any.
  bool still_waits(const Deadline& parked, bool may_grow, const EntryContext* entry = nullptr) const;
  std::optional<Deadline> first_parked_for_disk() const;
  // The work that a tick would run first, or that behind `after`. nullopt if all is parked, or if an alarm keeps it from running.
  std::optional<Deadline> next(bool may_grow, const Deadline* after = nullptr, const EntryContext* entry = nullptr) const;
  // The time that the table's timers have taken lately, each. Until one has fired on this member, it is a whole share of a turn.
  base::Duration cost(std::string_view table) const;
  std::vector<FailedWork> failed() const { return failed_work(state_.schema(), state_.tables()); }
  std::optional<FailedWork> find_failed(std::uint64_t id) const;
  // The first hook that has not had its turn, or has crashed. The leader retries it once it no longer waits.
  std::optional<FailedWork> pending_hook() const;
  EarlierWork& earlier() { return earlier_; }
  const EarlierWork& earlier() const { return earlier_; }

  // These evaluate commands, and leave their last changes in the entry's transaction. An error is the disk's.
  base::Status tick(EntryContext& entry);
  base::Status take_result(EntryContext& entry);
  base::Status retry(EntryContext& entry);
  void discard(EntryContext& entry);
  void release(const Command& command);
  // A part of `set_version`.
  base::Status start_hook(EntryContext& entry, std::string_view name);

 private:
  bool is_founding() const { return !state_.is_founded() && (state_.earlier() == nullptr || state_.earlier()->keeps_work()); }
  void unpark_for_disk(EntryContext& entry);
  bool must_end_tick(const Deadline& next) const;
  base::Status fire(EntryContext& entry, Deadline timer);
  base::Result<std::string> attempt(EntryContext& entry, const Work& work, std::optional<std::size_t> allowed_bytes,
                                    std::string* error = nullptr);
  void park(EntryContext& entry, const Work& work, const Deadline& place);

  const io::World& world_;
  State& state_;
  HandlerRunner& handlers_;
  CrashCounter& crashes_;
  EarlierWork earlier_;
  std::vector<base::Duration> costs_;  // by table; they differ between members
};

// The command for an item of failed(). `build` is the proposer's.
std::string retry_command(const FailedWork& work, std::uint64_t build);

}  // namespace service
