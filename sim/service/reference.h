// sim/service/reference.h: one copy of a service in memory, which executes each write once. Members must behave like it.
//
// It runs the user's handlers, and checks them at each step:
//
//   handlers       No handler throws an exception or misuses a table.
//   determinism    A new object of the service does the same as this one, which has seen all earlier calls, whatever the order of maps.
//   versions       So does the previous release, until the cluster has adopted the new version.
//   model          The model gives the same result, and has the same rows in the tables that it shares.
//   waiting calls  When a waiting call could go on, its condition is notified.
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

#include "lockstep/service.h"
#include "sim/service/call.h"
#include "sim/service/execution.h"
#include "sim/service/rows.h"
#include "sim/service/workload.h"
#include "sim/verdict.h"

namespace sim::service {

class Reference {
 public:
  static constexpr std::string_view kHandlers = "handlers";
  static constexpr std::string_view kDeterminism = "determinism";
  static constexpr std::string_view kVersions = "versions";
  static constexpr std::string_view kModel = "model";
  static constexpr std::string_view kWaitingCalls = "waiting calls";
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

  // All references outlive it. It counts the probes in `counts`.
  Reference(const Workload& workload, Findings& findings, Counts& counts);

  // The caller sets these before each step.
  Moment moment;
  base::LogIndex entry;  // for findings

  // What the call would do now. It changes nothing.
  Execution trial(const Call& call) { return execute(*service_, tables_, moment, call); }
  // Runs a write or a read, with all checks.
  Execution perform(const Call& call) { return perform(Step{&call}); }
  // The answers that a member may give now. There are two if the previous release reads differently.
  std::set<Answer> read(const Call& call);
  std::optional<Timer> first_timer() const;
  // Removes the timer and runs its handler. The result has the removal as its first change.
  Execution fire(const std::string& table, const std::string& key);

  // A client is in a call that may wait, until it ends or the client begins another.
  void begin_waiting(std::uint32_t client, Call call) { waiting_[client] = std::move(call); }
  void end_waiting(std::uint32_t client) { waiting_.erase(client); }

  // Fires the remaining timers until each liveness condition has held, and then returns to the present rows.
  void finish();

  const Tables& tables() const { return tables_; }

 private:
  struct Step {
    const Call* call = nullptr;  // null: a timer
    std::string table = {};
    std::string key = {};
  };

  std::optional<Execution> run(lockstep::Service& service, Tables& tables, const Step& step);
  Execution perform(const Step& step);
  bool runs_previous() const;
  void check_determinism(const Step& step, const Execution& own);
  void compare_with_previous(const Step& step, const Execution& own);
  void compare_with_model(const Step& step, const Execution& own);
  void check_state(const Step& step, const Execution& own);
  void check_conditions();
  bool holds(const lockstep::detail::Check& check);
  std::string step_text(const Step& step) const;
  std::string contrast_text(const Step& step, const Execution& one, const Execution& other) const;
  std::string effect_text(const Step& step, const Execution& execution) const;
  void report(std::string_view oracle, std::string message) { findings_.safety(oracle, std::move(message), {.index = entry}); }

  const Workload& workload_;
  Findings& findings_;
  Counts& counts_;
  const std::unique_ptr<lockstep::Service> service_;
  const std::unique_ptr<lockstep::Service> previous_;  // may be null
  std::unique_ptr<lockstep::Service> model_;           // may be null
  const bool has_maps_;                                // in its .proto files
  Tables tables_;
  Tables model_tables_;
  std::map<std::uint32_t, Call> waiting_;  // by client
};

}  // namespace sim::service
