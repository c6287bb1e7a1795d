#include "apps/lib/simulation/history_check.h"

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/format.h"
#include "lockstep/encoding.h"
#include "sim/plan/plan.h"
#include "sim/probes.h"
#include "sim/service/model/action_run.h"
#include "sim/service/oracles/oracle.h"

namespace simulation::inline lockstep_internal {

namespace {

using sim::service::ServiceOracle;

// The oracle's time at the start of the history. Earlier writes count as called at time zero, so their timers are never early.
constexpr base::Duration kHistoryStart = std::chrono::years(10);
constexpr std::int32_t kDriftPpm = 1000;  // the drift of a member's clock against that of `drive`
constexpr std::uint32_t kEarlierClient = UINT32_MAX;

// The faults never end, because the checker does not know them. So it demands no progress.
sim::Plan plan_of_real_cluster() {
  sim::Plan plan;
  plan.faults_until = 2 * kHistoryStart;
  plan.actions.push_back({.kind = sim::ActionKind::clock_drift, .at = kHistoryStart, .lasting = History::kDurationMax, .ppm = kDriftPpm});
  return plan;
}

class HistoryChecker {
 public:
  HistoryChecker(const sim::service::Workload& workload, const History& history)
      : history_(history), oracle_(plan_, workload, findings_, ServiceOracle::Members::real) {
    for (const Event& event : history.events) {
      if (const auto* const entry = std::get_if<base::Entry>(&event.what)) log_.push_back(entry);
    }
  }

  void run(CheckResult& result) {
    while (committed_ < history_.earlier_entries && findings_.is_clean()) commit_earlier();
    for (auto& count : oracle_.counts()) count.second = 0;
    for (; position_ < history_.events.size() && findings_.is_clean(); ++position_) {
      const Event& event = history_.events[position_];
      now_ = kHistoryStart + event.at;
      std::visit([this](const auto& what) { on_event(what); }, event.what);
    }
    if (findings_.is_clean()) oracle_.at_end(now_);
    result.verdict = findings_.verdict();
    if (result.verdict.oracle == ServiceOracle::kRetries)
      remark_ = "; if another client wrote to the cluster, stop it and run `drive` again";
    result.verdict.message += remark_;
    for (const auto& [name, count] : oracle_.counts()) {
      if (!name.starts_with(sim::kProbePrefix)) continue;
      result.probes[name] = count + (history_.probes.contains(name) ? history_.probes.at(name) : 0);
    }
  }

 private:
  void commit() { oracle_.on_committed(*log_[committed_++], now_); }

  // The oracle needs a call for each write.
  void commit_earlier() {
    const base::Entry& entry = *log_[committed_];
    const std::optional<sim::service::Call> write = write_in(oracle_.definition(), entry);
    if (write) oracle_.on_called({kEarlierClient, 0}, *write, base::Duration());
    commit();
    if (!write) return;
    const sim::service::Replay::Effect& effect = *oracle_.effect_of(entry.id.index);
    if (effect.fate != sim::service::Replay::Fate::executed) return oracle_.on_client_gone(kEarlierClient, {});
    oracle_.on_ended(kEarlierClient, {static_cast<rpc::StatusCode>(effect.answer.code), {}}, effect.answer.response, now_);
  }

  void on_event(const base::Entry& entry) {
    if (entry.id.index.value() > committed_) commit();
  }
  void on_event(const CallBegan& began) { oracle_.on_called({began.client, 0}, began.call, now_); }
  void on_event(const CheckFailed& failed) { findings_.safety(sim::service::ActionRun::kName, failed.message); }
  void on_event(const CallEnded& ended) {
    if (!is_from_handler(ended.status)) return oracle_.on_client_gone(ended.client, {});
    const std::string obstacle = commit_until_explained(ended);
    if (!findings_.is_clean()) return;
    oracle_.on_ended(ended.client, ended.status, ended.response, now_);
    if (!findings_.is_clean()) remark_ = "; the response arrived at " + std::to_string((now_ - kHistoryStart).count()) + " ns" + obstacle;
  }

  // If no entry explains the response, the search may have gone beyond the present. An early timer or an uncalled write is then no
  // violation of its own. Returns why the search stopped before the end of the log.
  std::string commit_until_explained(const CallEnded& ended) {
    const auto is_explained = [&] { return oracle_.explains(ended.client, ended.status, ended.response); };
    sim::Findings early_timer;
    while (findings_.is_clean() && committed_ < log_.size() && !is_explained()) {
      commit();
      if (findings_.verdict().oracle == ServiceOracle::kTimers) {
        if (early_timer.is_clean()) early_timer = findings_;
        findings_ = {};
      }
      if (findings_.verdict().oracle != ServiceOracle::kRetries || is_explained()) continue;
      const sim::service::Call& write = oracle_.effect_of(base::LogIndex(committed_))->call;
      if (!is_called_later(write)) continue;
      findings_ = {};
      return ", and the search for its cause ended at entry " + std::to_string(committed_) + ", which executes a write (" +
             call_text(write) + ") that no client had called by then";
    }
    if (!early_timer.is_clean() && is_explained()) findings_ = early_timer;
    return {};
  }

  bool is_called_later(const sim::service::Call& write) const {
    const std::string request = lockstep::detail::encode(*write.request);
    for (std::size_t i = position_; i < history_.events.size(); ++i) {
      const auto* const began = std::get_if<CallBegan>(&history_.events[i].what);
      if (began != nullptr && began->call.method == write.method && lockstep::detail::encode(*began->call.request) == request) return true;
    }
    return false;
  }

  const History& history_;
  const sim::Plan plan_ = plan_of_real_cluster();
  sim::Findings findings_;
  ServiceOracle oracle_;
  std::vector<const base::Entry*> log_;
  std::size_t committed_ = 0;
  std::size_t position_ = 0;  // in the events
  base::Duration now_ = kHistoryStart;
  std::string remark_;  // follows the oracle's message
};

}  // namespace

base::Status check_version(const sim::service::Definition& definition, const History& history) {
  for (const Event& event : history.events) {
    const auto* const entry = std::get_if<base::Entry>(&event.what);
    const std::optional<service::Command> command = entry != nullptr ? command_in(*entry) : std::nullopt;
    if (!command || command->kind != service::CommandKind::set_version || command->number <= definition.version) continue;
    return base::fail(
        base::Code::not_found,
        base::format("the cluster ran version {} of {}, and this program has version {}; use the simulator of the members' release",
                     command->number, definition.name, definition.version));
  }
  return {};
}

base::Result<CheckResult> check_history(const sim::service::Workload& workload, const History& history) {
  if (const base::Status known = check_version(workload.definition(), history); !known) return base::fail(known.error());
  CheckResult result;
  std::set<base::Term> terms;
  std::map<std::uint32_t, CallCounts*> open;  // by client
  bool has_outcome = false;
  std::string last_error;
  for (const Event& event : history.events) {
    if (const auto* const entry = std::get_if<base::Entry>(&event.what)) {
      if (++result.entries >= history.earlier_entries) terms.insert(entry->id.term);
    } else if (const auto* const began = std::get_if<CallBegan>(&event.what)) {
      open[began->client] = &result.calls[began->call.method->name];
    } else if (const auto* const ended = std::get_if<CallEnded>(&event.what)) {
      CallCounts& counts = *open.at(ended->client);
      const std::string code(rpc::to_text(ended->status.code));
      if (ended->status.code == rpc::StatusCode::ok) ++counts.succeeded;
      else ++(is_from_handler(ended->status) ? counts.handler_errors : counts.other_errors)[code];
      has_outcome = has_outcome || is_from_handler(ended->status);
      last_error = "; the last error was " + to_text(ended->status);
    }
  }
  result.terms = terms.size();
  HistoryChecker(workload, history).run(result);
  if (has_outcome || result.verdict.is_failure()) return result;
  return base::fail(base::Code::not_found, "no call received a response from a handler, so there is nothing to check" + last_error);
}

}  // namespace simulation
