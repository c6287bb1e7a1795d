// sim/service/model/reference.h: one copy of a service in memory, which executes each write once. Members must behave like it.
//
// It runs the user's handlers, and checks them at each step:
//
//   handlers       No handler throws an exception or misuses a table.
//   determinism    A new object of the service does the same as this one, which has seen all earlier calls, whatever the order of maps
//                  and the system's clocks.
//   versions       So does the previous release, until the cluster has adopted the new version, except in a handler that is fixed.
//   model          The model gives the same result, and has the same rows in the tables that it shares.
//   waiting calls  When a waiting call could go on, its condition is notified. It does not wait for time alone.
//   tasks          Each step of a task makes progress, and each task ends.
//   indexes        Each index equals its table.
//   migrations     The target of a copy equals its converted source, and handlers see each row of a rewrite converted once.
//   invariants     The user's invariants hold.
//   eventually     The user's liveness conditions become true.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lockstep/service.h"
#include "sim/service/model/call.h"
#include "sim/service/model/execution.h"
#include "sim/service/model/fakes.h"
#include "sim/service/model/key_memory.h"
#include "sim/service/model/rows.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class Reference {
 public:
  static constexpr std::string_view kHandlers = "handlers";
  static constexpr std::string_view kDeterminism = "determinism";
  static constexpr std::string_view kVersions = "versions";
  static constexpr std::string_view kModel = "model";
  static constexpr std::string_view kWaitingCalls = "waiting calls";
  static constexpr std::string_view kTasks = "tasks";
  static constexpr std::string_view kIndexes = "indexes";
  static constexpr std::string_view kMigrations = "migrations";
  static constexpr std::string_view kInvariants = "invariants";
  static constexpr std::string_view kConditions = "eventually";
  // What one of these oracles guarantees; empty for another name.
  static std::string_view promise(std::string_view oracle);

  struct Timer {
    lockstep::Time deadline;
    std::string table;
    std::string key;
    friend auto operator<=>(const Timer&, const Timer&) = default;  // the order of firing
  };

  // All references outlive it. It counts the probes in `counts`. `seed` is for the fakes; without one the log is a real cluster's, whose
  // requests the fakes have not seen.
  Reference(const Workload& workload, std::optional<std::uint64_t> seed, Findings& findings, Counts& counts);

  // The caller sets it before each step.
  Moment moment;

  // Describes each later write, timer, task step, hook and delivery, with the rows that it has changed.
  using StepListener = std::function<void(std::string what, std::vector<std::string> rows)>;
  void report_to(StepListener listener) { listener_ = std::move(listener); }
  // Continues where the reference of the previous release has stopped.
  void take_state(Reference& previous);
  // The following steps were evaluated by this build. A fixed handler then runs as that build has it.
  void follow_build(std::uint64_t build) { is_led_by_unfixed_ = workload_.unfixed_builds->contains(build); }
  // A write is about to be executed again, because its idempotency key has expired.
  void on_late_retry();
  // The framework has removed work without running it, or lets calls overtake a hook. The user's model and predicates expect neither.
  void on_work_omitted();

  // What handlers have done to rows by name since the last call. That is all that may become of work, unless an operator discards it.
  struct Settled {
    std::set<std::pair<std::string, std::string>> ran;     // the timers and requests whose handlers have succeeded
    std::set<std::pair<std::string, std::string>> erased;  // those, and all other rows that a handler or an edit has erased
  };
  Settled take_settled() { return std::exchange(settled_, {}); }

  // What the call would do now. It changes nothing.
  Execution trial(const Call& call) { return execute(*service_, tables_, moment, call); }
  // Returns what a timer's handler would do now, and changes nothing.
  Execution trial(const std::string& table, const std::string& key) {
    return *run(*service_, tables_, Step{Step::Kind::timer, nullptr, table, key});
  }
  // Returns what an outbox's result handler would do now, and changes nothing.
  Execution trial(const std::string& outbox, const std::string& row, const std::string& response) {
    return *run(*service_, tables_, Step{Step::Kind::result, nullptr, outbox, row, response});
  }
  // Runs a write or a read, with all checks.
  Execution perform(const Call& call) { return perform(Step{Step::Kind::call, &call}); }
  // Runs a call as perform() does, but also honours its idempotency key. That is for runs without a log.
  Execution perform_once(const Call& call);
  // Runs a function that may read the tables.
  Execution inspect(const std::function<void(const lockstep::Service&)>& reader);
  // The answers that a member may give now. There are two if the previous release reads differently.
  std::set<Answer> read(const Call& call);
  // What a read may do on a member that has these rows; no checks. It leaves them as they were.
  std::vector<Execution> read_at(Tables& tables, const Moment& then, const Call& call);
  std::optional<Timer> first_timer() const;
  // Removes the timer and runs its handler. The result has the removal as its first change.
  Execution fire(const std::string& table, const std::string& key);
  Execution run_hook(const std::string& name) { return perform(Step{Step::Kind::hook, nullptr, name}); }
  // Removes the outbox's row and runs the result handler. Requires: the row exists.
  Execution take_result(const std::string& outbox, const std::string& row, const std::string& response) {
    return perform(Step{Step::Kind::result, nullptr, outbox, row, response});
  }

  // Changes rows as the framework does in place of a handler that is skipped or disabled.
  void change(const Changes& changes) { apply_changes(changes, tables_); }
  // An operator's edit, which indexes and the model follow. It has no changes if it fails.
  Execution edit(const Changes& rows);
  // Removes and returns the tables that are dropped at `moment.version`.
  Tables take_dropped_tables();
  // Runs the tasks, and the timers and deliveries for which a drop of this version waits.
  void finish_work_before(std::uint32_t version);

  struct Request {
    std::string outbox;
    std::string row;
    lockstep::detail::OutboxRow value;
  };
  // The outbox request that the fakes have seen least often. It omits those that they keep failing.
  std::optional<Request> next_request() const;
  Fakes& fakes() { return fakes_; }
  // Calls the request's fake, as a leader would.
  lockstep::Result<std::string> deliver(const Request& request);
  lockstep::Result<std::string> deliver(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery);

  // A client is in a call that may wait, until it ends or the client begins another.
  void begin_waiting(std::uint32_t client, Call call) { waiting_[client] = std::move(call); }
  void end_waiting(std::uint32_t client) { waiting_.erase(client); }

  // Completes the indexes that are being filled, and the migrations.
  void finish_fills();
  // Lets the remaining tasks, outbox requests and timers run until each liveness condition has held, and then returns to the present rows.
  void finish();

  const Tables& tables() const { return tables_; }

 private:
  // A fake that has failed a request this often is taken to fail it for ever.
  static constexpr std::uint32_t kFakeCallsMax = 50;

  struct Step {
    enum class Kind : std::uint8_t { call, timer, hook, result };
    Kind kind = Kind::call;
    const Call* call = nullptr;
    std::string name = {};      // the name of the table, the hook or the outbox
    std::string key = {};       // the key of the timer's or the request's row
    std::string response = {};  // set for a result
  };

  std::optional<Execution> run(lockstep::Service& service, Tables& tables, const Step& step);
  Execution run_without_row(lockstep::Service& service, Tables& tables, const Step& step,
                            const std::function<void(lockstep::Write&)>& handler);
  Execution perform(const Step& step);
  bool runs_previous(const Moment& then) const;
  bool is_fixed(const Step& step) const;
  void check_progress(const Step& step, const Execution& own);
  void check_determinism(const Step& step, const Execution& own);
  void compare_with_previous(const Step& step, const Execution& own);
  void compare_with_model(const Step& step, const Execution& own);
  void check_state(const Step& step, const Execution& own, const Tables& rewritten);
  bool run_next_background_step();
  void check_tasks_end();
  void check_conditions();
  void check_outboxes_deliver();
  bool holds(const lockstep::detail::Check& check);
  bool has_user_checks() const { return !has_omitted_work_ && !counts_.contains(kLateRetries); }
  void note_erased(const Changes& changes);

  // These functions are defined in reference_text.cc.
  std::string begin_step(const Step& step);
  void describe_step(const std::string& place, const Step& step, const Execution& own);
  void describe(std::string what, const Changes& changes = {});
  std::string step_text(const Step& step) const;
  std::string contrast_text(const Step& step, const Execution& one, const Execution& other) const;
  std::string effect_text(const Step& step, const Execution& execution) const;
  void report(std::string_view oracle, std::string message) { findings_.safety(oracle, std::move(message), {.index = moment.entry}); }

  const Workload& workload_;
  Findings& findings_;
  Counts& counts_;
  const bool is_simulated_;
  Fakes fakes_;
  const std::unique_ptr<lockstep::Service> service_;
  const std::unique_ptr<lockstep::Service> previous_;  // may be null
  std::unique_ptr<lockstep::Service> model_;           // may be null
  const bool has_maps_;                                // in its .proto files
  Tables tables_;
  Tables model_tables_;
  std::map<std::uint32_t, Call> waiting_;  // by client
  KeyMemory keys_;                         // the idempotency keys of perform_once()
  Settled settled_;
  bool has_omitted_work_ = false;
  bool is_led_by_unfixed_ = false;

  StepListener listener_;
  std::optional<int> last_descriptions_left_;  // during finish(), whose many steps would hide those of the run
  base::LogIndex counted_entry_;
  std::uint32_t handler_count_ = 0;  // in that entry
};

// The versions in (from, to] at which a cluster stops on its way, because they have hooks or drops. `to` is the last one.
std::set<std::uint32_t> version_stops(const Definition& definition, std::uint32_t from, std::uint32_t to);

}  // namespace sim::service
