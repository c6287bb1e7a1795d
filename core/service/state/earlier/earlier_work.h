// core/service/state/earlier/earlier_work.h: what earlier rules do with work that has not succeeded. scheduler.h has today's.
//
//   0.3.0 and 0.4.0   Failed work is dropped, and a timer that must wait is set again for later.
//   0.5.0             Failed work leaves its table, and goes into a list (failed_list.h). A fill that fails is dropped, and the leader
//                     starts it again.
//
// Under today's rules no new item enters that list. Its items keep their IDs, and stay until they succeed or are discarded. They do not
// return to their tables, because the service has gone on without them there.
#pragma once

#include "core/service/state/deadlines.h"
#include "core/service/state/earlier/failed_list.h"
#include "core/service/state/handler_runner.h"

namespace service::inline lockstep_internal {

class EarlierWork {
 public:
  // All references outlive it.
  EarlierWork(State& state, HandlerRunner& handlers, const CrashCounter& crashes) : state_(state), handlers_(handlers), crashes_(crashes) {}

  FailedList list() const { return {state_.schema(), state_.tables()}; }

  // Takes the place of parking the work at `place`.
  void put_aside(EntryContext& entry, const Work& work, const Deadline& place);

  // These evaluate the commands of their names. An error is the disk's.
  base::Status retry_work(EntryContext& entry);
  void discard_work(EntryContext& entry);
  void resume_fill(EntryContext& entry);

  // Call it after each command of the node, with the rules from before that. If it returns true, CrashTables::forget_entries() must follow.
  bool has_restored_skips(const EarlierRules* before) const;

 private:
  void keep_failed(EntryContext& entry, const Work& work, FailureCause cause, std::uint64_t id);

  State& state_;
  HandlerRunner& handlers_;
  const CrashCounter& crashes_;
};

}  // namespace service
