// core/service/state/entry_context.h: what the parts of the executor (executor.h) share while they evaluate one command.
//
// A read and the trial of a write have a context too. They run *outside the log*: nothing commits their changes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/service/answer.h"
#include "core/service/command.h"
#include "core/service/state/crash_tables.h"
#include "core/service/state/earlier/earlier_rules.h"
#include "core/service/state/pending_state.h"
#include "core/service/state/sessions.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

enum class RunPlace : std::uint8_t {
  outside_log,
  before_log,    // on the leader, which appends the outcome
  after_commit,  // on each member, below feature level 23
};

struct EntryContext {
  struct SkippedStep {
    std::string key;  // set for a timer
    Crash crash;
  };

  bool is_in_log() const { return place != RunPlace::outside_log; }
  // The running handler has not run, because it has crashed before.
  bool has_step_crashed() const { return crashed_step == step || skipped_steps.contains(step); }
  // Sets the answer. The result is a success, because the member goes on.
  base::Status refuse(const rpc::Status& why) {
    answer = Answer::error(why);
    return {};
  }
  // The entry's changes are dropped, and with them what its handlers have caused.
  void drop_results() {
    conditions.clear();
    wakes_all = false;
    reports = {};
  }
  // The member writes the line once the entry is applied.
  void log(lockstep::LogLevel level, std::string message, std::vector<lockstep::LogField> fields) {
    reports.lines.push_back({level, std::move(message), std::move(fields)});
  }

  Transaction& rows;
  const EarlierRules* const earlier;  // null under the rules since 0.6.0
  const Command& command;
  const std::string_view caller;
  Answer& answer;
  const RunPlace place = RunPlace::outside_log;
  const base::LogIndex index = {};  // of the entry; 0 outside the log
  const bool is_reported = false;   // this member writes the handlers' log lines and metrics

  std::uint64_t step = 0;                                   // the position of the running handler among those of the entry
  std::optional<std::uint64_t> crashed_step = {};           // the last one whose crash is counted
  std::map<std::uint64_t, SkippedStep> skipped_steps = {};  // those up to `step` that an amendment skips

  // These are results of the entry, beside its answer and its changes.
  std::string conditions = {};  // as in LoggedOutcome
  bool wakes_all = false;
  bool drops_table = false;
  bool is_known = false;      // the answer needs no handler, and may be that of an earlier attempt
  bool is_cut_short = false;  // a tick has ended after `step` timers, although more may be due
  EntryReports reports = {};
};

}  // namespace service
