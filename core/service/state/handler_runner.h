// core/service/state/handler_runner.h: runs the user's functions, one at a time, in a transaction and under the process's watch.
//
// A handler's *effects* are its notifications, log lines and metric samples. They share the fate of its changes of rows.
//
// Invariants:
//   - After a handler that has not succeeded, the transaction has no changes and there are no effects.
//   - A disabled handler does not run, and neither does a request or some work whose crash is counted, or a step that an amendment names.
//   - If the process dies while a handler runs, the watch has that handler's crash record, unless the entry is committed already.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/state/machine.h"
#include "core/service/state/crash_counter.h"
#include "core/service/state/handler_reports.h"
#include "core/service/state/read_set.h"
#include "core/service/state/slow_handlers.h"
#include "core/service/work.h"

namespace service::inline lockstep_internal {

// A message that is reused keeps all memory that it has ever needed, which can be fifty times the size of a request.
inline void renew_if_large(std::unique_ptr<google::protobuf::Message>& message, std::size_t request_bytes) {
  constexpr std::size_t kReusedBytesMax = 64U << 10U;
  if (request_bytes > kReusedBytesMax) message.reset(message->New());
}

class HandlerRunner final : private RowLossListener {
 public:
  using Outcome = lockstep::detail::Outcome;

  // All references outlive it.
  HandlerRunner(const io::World& world, const node::Machine& machine, State& state, const OwnCrashes& own_crashes,
                const CrashCounter& crashes, base::Duration election_timeout);

  // Either may be null.
  void set_watch(std::shared_ptr<HandlerWatch> watch) { watch_ = std::move(watch); }
  void set_work_observer(WorkObserver* observer) { work_observer_ = observer; }
  const std::shared_ptr<HandlerWatch>& watch() const { return watch_; }
  HandlerReports& reports() { return reports_; }
  const HandlerReports& reports() const { return reports_; }
  const SlowHandlers& slow_handlers() const { return slow_; }

  // `fetch` takes the cold rows, if the service allows that.
  Transaction begin(RowFetch* fetch = nullptr);
  // Makes the changes and the effects a part of the entry.
  void commit(EntryContext& entry);
  void roll_back();
  void on_applied(base::LogIndex index) {
    if (storing_ && index >= storing_->index) forget_large_outcome();
  }
  // Call it when the pending outcomes are dropped.
  void forget_large_outcome();

  // Each error below is the disk's, and the member must stop, unless the transaction is abandoned.

  // Runs a method's handler, and sets the entry's answer.
  base::Status run_method(EntryContext& entry, std::size_t method, std::string_view request);
  // Runs a handler that no client has called, and logs its failure. The outcome is a success, an error or a wait.
  base::Result<Outcome> run_work(EntryContext& entry, const Work& work);
  // Runs any function as the handler `which`.
  base::Result<Outcome> run(EntryContext& entry, const RunningHandler& which, const std::function<Outcome(lockstep::Write&)>& handler,
                            bool may_write, ReadSet* reads = nullptr);
  // Whether the last handler outside the log has failed for lack of memory.
  bool take_lack_of_memory() { return std::exchange(lacked_memory_, false); }

  // Runs a read handler, and returns its answer. A cursor also changes `request`.
  base::Result<Answer> read(std::size_t method, std::string& request, std::string_view caller, RowFetch* fetch);
  // Returns the error for a read that must not run, because it has crashed before.
  std::optional<Answer> refusal_of_read(const RunningHandler& which);
  // The encoded ReadSet of the last read(), if that was of a stream.
  std::string last_reads() { return reads_.encode(); }
  // Runs a function that may read the tables.
  base::Result<Outcome> inspect(const RunningHandler& which, const std::function<void(const lockstep::Read&)>& reader);
  // Runs the next step of a fill, and drops its changes. Returns nullopt if such a trial has crashed before.
  base::Result<std::optional<Outcome>> try_step(TableId task);
  // Returns nullopt if the gauge's function fails.
  base::Result<std::optional<double>> measure(const lockstep::detail::Gauge& gauge);

 private:
  base::Result<Outcome> run_alone(const RunningHandler& which, const std::function<void(lockstep::Write&)>& function, bool may_write);
  void describe(lockstep::Write& at, const EntryContext& entry, std::string_view caller);
  std::optional<Outcome> refusal(EntryContext& entry, const RunningHandler& which) const;
  Outcome run_watched(const EntryContext& entry, RunningHandler which, const std::function<Outcome()>& handler);
  void watch_large_outcome(const EntryContext& entry, const CrashRecord& place);
  void drop_effects();
  void note_begun_tasks(const EntryContext& entry, const Work& work);
  void warn_if_slow(std::string_view handler, base::Duration spent_before);
  void on_row_lost(const base::Error& error) override;

  const io::World& world_;
  const node::Machine& machine_;
  State& state_;
  const OwnCrashes& own_crashes_;
  const CrashCounter& crashes_;
  std::shared_ptr<HandlerWatch> watch_;
  WorkObserver* work_observer_ = nullptr;
  HandlerReports reports_;
  std::vector<std::unique_ptr<google::protobuf::Message>> requests_;  // one per method, reused
  std::optional<base::Instant> warned_at_;
  SlowHandlers slow_;
  struct LargeOutcome {
    base::LogIndex index;
    std::size_t bytes = 0;
  };
  std::optional<LargeOutcome> storing_;  // the one that the watch knows

  // These belong to the running handler, or to the last one.
  std::optional<WatchedHandler> watched_;
  lockstep::detail::Effects effects_;
  ReadSet reads_{state_.limits()};  // if it may wait
  std::string moved_request_;       // if it is a cursor
  bool lacked_memory_ = false;
};

}  // namespace service
