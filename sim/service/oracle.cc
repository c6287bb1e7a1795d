#include "sim/service/oracle.h"

#include <algorithm>
#include <chrono>

#include "core/base/assert.h"
#include "core/service/client/client.h"
#include "core/service/protocol.h"
#include "lockstep/encoding.h"
#include "sim/oracles/progress.h"
#include "sim/report/words.h"

namespace sim::service {

namespace {

constexpr base::Duration kLeaderWithin = kBounds[static_cast<std::size_t>(Milestone::leader)].within;
// A leader that has no faults needs one commit to fire a timer.
constexpr base::Duration kFiredWithin = std::chrono::seconds(1);

// The most that the members' clocks can have gained in [from, to].
base::Duration drift_gain(const Plan& plan, base::Duration from, base::Duration to) {
  base::Duration gain{};
  for (const Action& action : plan.actions) {
    if (action.kind != ActionKind::clock_drift || action.ppm <= 0) continue;
    const base::Duration overlap = std::min(to, action.at + action.lasting) - std::max(from, action.at);
    if (overlap > base::Duration()) gain += overlap * action.ppm / 1'000'000 + base::Duration(2);  // rounded up
  }
  return gain;
}

std::string message_text(const google::protobuf::Message& message) {
  constexpr std::size_t kBytesMax = 200;
  const std::string text = message.ShortDebugString();
  return "{" + text.substr(0, kBytesMax) + (text.size() > kBytesMax ? " ...}" : "}");
}

std::string answer_text(const Call& call, const Answer& answer) {
  if (answer.code != 0) return std::string(rpc::to_text(static_cast<rpc::StatusCode>(answer.code)));
  const auto response = parse_as(*call.method->response, answer.response);
  return response != nullptr ? message_text(*response) : "a malformed response";
}

std::string call_text(const Call& call) { return call.method->name + " " + message_text(*call.request); }

const char* count_name(Replay::Fate fate) {
  switch (fate) {
    case Replay::Fate::other_entry: break;
    case Replay::Fate::executed: return "writes_executed";
    case Replay::Fate::repeated: return "writes_repeated";
    case Replay::Fate::superseded: return "writes_superseded";
    case Replay::Fate::waited: return "writes_that_waited_in_the_log";
    case Replay::Fate::without_session: return "writes_in_expired_sessions";
  }
  return "other_entries";
}

}  // namespace

// --- the log ----------------------------------------------------------------------------------------

void ServiceOracle::on_committed(const base::Entry& entry, base::Duration now) {
  check_progress(now);
  const base::LogIndex index = entry.id.index;
  const Subject subject{.index = index};
  const Replay::Effect effect = replay_.apply(entry);
  log_.push_back({entry, log_.empty() ? base::Duration() : log_.back().appended_after, now});
  ++counts_[count_name(effect.fate)];
  if (!effect.problem.empty()) findings_.safety(workload_.name, "entry " + base::to_text(index) + " " + effect.problem, subject);
  if (effect.fate == Replay::Fate::without_session) writes_[{effect.method->name, effect.request}].without_session = index;
  if (effect.answer) {
    EqualWrites& writes = writes_[{effect.method->name, effect.request}];
    writes.unclaimed.emplace(index, *effect.answer);
    if (writes.unclaimed.size() > writes.began.size()) {
      const std::string what = " executes a write (" + effect.method->name + ") more often than clients called it";
      return findings_.safety(workload_.name, "entry " + base::to_text(index) + what, subject);
    }
    log_.back().appended_after = std::max(log_.back().appended_after, *writes.began.begin());
  }
  for (const Replay::Timer& timer : effect.fired) check_not_early(timer, now);
  for (auto& open : calls_) note_model(open.second, now);
}

void ServiceOracle::check_not_early(const Replay::Timer& timer, base::Duration now) {
  ++counts_[timer.table.starts_with('$') ? "session_timers_fired" : "timers_fired"];
  const base::Duration set_after = log_[timer.since.value() - 1].appended_after;
  if (now - set_after + drift_gain(plan_, set_after, now) >= timer.duration) return;
  findings_.safety(kTimers,
                   "a timer fired early (the one in \"" + timer.table + "\" that entry " + base::to_text(timer.since) + " set for " +
                       seconds_text(timer.duration) + " fired after at most " + seconds_text(now - set_after) + ")",
                   {.index = base::LogIndex(log_.size())});
}

std::optional<Rows> ServiceOracle::rows_at(base::LogIndex applied) const {
  if (applied.value() > log_.size()) return std::nullopt;
  Replay replay(definition_, workload_.make_model());
  for (std::size_t i = 0; i < applied.value(); ++i) replay.apply(log_[i].entry);
  return replay.rows();
}

// --- calls ------------------------------------------------------------------------------------------

ServiceOracle::EqualWrites& ServiceOracle::writes_like(const Call& call) {
  return writes_[{call.method->name, lockstep::detail::encode(*call.request)}];
}

void ServiceOracle::on_called(OperationName name, const Call& call, base::Duration now) {
  const auto [open, is_new] = calls_.emplace(name.client, OpenCall{name, call, now, base::LogIndex(log_.size())});
  ASSERT(is_new);
  ++counts_["sent"];
  if (call.method->is_write) writes_like(call).began.insert(now);
  note_model(open->second, now);
}

void ServiceOracle::note_model(OpenCall& open, base::Duration now) const {
  if (!open.call.method->is_write) open.readable.insert(replay_.model().read(*open.call.request));
  if (!open.call.method->may_wait) return;
  open.ready_since = replay_.model().waits(*open.call.request) ? std::nullopt : std::optional(open.ready_since.value_or(now));
}

bool ServiceOracle::on_ended(std::uint32_t client, const rpc::Status& status, const std::string& response, base::Duration now) {
  check_progress(now);
  const OpenCall open = std::move(calls_.extract(client).mapped());
  if (is_unknown(open, status)) {
    ++counts_["unknown"];
    return false;
  }
  ++counts_[status.code == rpc::StatusCode::ok ? "acknowledged" : "refused"];
  const Answer answer(static_cast<std::uint8_t>(status.code), response);
  if (status.message.starts_with("lockstep: ")) {
    reject(open, "an error that no fault explains (" + rpc::to_text(status) + ")");
  } else if (open.call.method->is_write) {
    check_write(open, answer);
  } else if (!open.readable.contains(answer)) {
    reject(open, "a response that the model had at no moment during the read (" + answer_text(open.call, answer) + "; now it has " +
                     answer_text(open.call, replay_.model().read(*open.call.request)) + ")");
  }
  return true;
}

bool ServiceOracle::is_unknown(const OpenCall& open, const rpc::Status& status) {
  if (status == ::service::session_expired()) return writes_like(open.call).without_session > open.committed_before;
  if (status == ::service::status_of(node::ErrorId::no_space)) {
    const auto fills_disk = [](const Action& action) { return action.kind == ActionKind::disk_full; };
    return plan_.rates.contains("disk.no_space") || std::any_of(plan_.actions.begin(), plan_.actions.end(), fills_disk);
  }
  if (status.code == rpc::StatusCode::deadline_exceeded) return true;
  // service::Client retries after these.
  return open.call.member && (status.code == rpc::StatusCode::unavailable || status.message.starts_with("stream terminated"));
}

// Calls end in the order of time, so taking the earliest execution that fits never deprives another call of its only one.
void ServiceOracle::check_write(const OpenCall& open, const Answer& answer) {
  EqualWrites& writes = writes_like(open.call);
  const auto first = writes.unclaimed.upper_bound(open.committed_before);
  const auto own = std::find_if(first, writes.unclaimed.end(), [&](const auto& execution) { return execution.second == answer; });
  if (own != writes.unclaimed.end()) {
    writes.unclaimed.erase(own);
    writes.began.erase(writes.began.find(open.began));
  } else if (first == writes.unclaimed.end()) {
    reject(open, "a response to a write that the model did not execute (" + answer_text(open.call, answer) + ")");
  } else {
    reject(open,
           "a response that differs from the model's (" + answer_text(open.call, answer) + " instead of " +
               answer_text(open.call, first->second) + " at entry " + base::to_text(first->first) + ")",
           first->first);
  }
}

void ServiceOracle::reject(const OpenCall& open, const std::string& what, base::LogIndex index) {
  findings_.safety(workload_.name, "client " + std::to_string(open.name.client) + " (" + call_text(open.call) + ") received " + what,
                   {.operation = open.name, .index = index});
}

// --- progress ---------------------------------------------------------------------------------------

void ServiceOracle::on_member_started(std::uint32_t member) {
  for (auto& [client, open] : calls_) open.is_orphaned = open.is_orphaned || open.call.member == member;
}

// nullopt: the call is at a member that never recovers.
std::optional<base::Duration> ServiceOracle::wait_limit(const Call& call) const {
  base::Duration limit = kLeaderWithin;
  for (const Broken& broken : plan_.broken) {
    if (broken.ailment == Ailment::undialled) continue;
    if (call.member == broken.member) return std::nullopt;
    if (!call.member) limit += ::service::Client::kAttemptTimeoutMax;
  }
  return limit;
}

void ServiceOracle::check_progress(base::Duration now) {
  if (stall_ || now <= plan_.faults_until + kLeaderWithin) return;
  for (const auto& [name, timer] : replay_.timers()) {
    const base::Duration counted_from = std::max(log_[timer.since.value() - 1].at, plan_.faults_until + kLeaderWithin);
    if (now <= counted_from + timer.duration + kFiredWithin) continue;
    const std::string which = "the one in \"" + timer.table + "\" that entry " + base::to_text(timer.since) + " set";
    stall_ = {kTimers, "a timer has not fired, long after its duration (" + which + ")", {.index = timer.since}};
  }
  for (const auto& [client, open] : calls_) {
    const std::optional<base::Duration> limit = wait_limit(open.call);
    if (!limit || open.is_orphaned || !open.ready_since) continue;
    if (now <= std::max(*open.ready_since, plan_.faults_until) + *limit) continue;
    const std::string who = "client " + std::to_string(client) + " (" + call_text(open.call) + ")";
    stall_ = {kWaitingCalls, who + " still waits, long after its call could have succeeded", {.operation = open.name}};
  }
}

void ServiceOracle::at_end(base::Duration now) {
  check_progress(now);
  if (stall_) findings_.report(VerdictKind::liveness, stall_->oracle, stall_->message, stall_->subject);
}

}  // namespace sim::service
