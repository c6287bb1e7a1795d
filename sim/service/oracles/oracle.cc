#include "sim/service/oracles/oracle.h"

#include <algorithm>
#include <chrono>
#include <functional>

#include "core/base/assert.h"
#include "core/service/client/client.h"
#include "core/service/protocol.h"
#include "lockstep/encoding.h"
#include "sim/exemptions.h"
#include "sim/oracles/progress.h"
#include "sim/report/words.h"
#include "sim/service/model/action_run.h"
#include "sim/service/model/migration_check.h"
#include "sim/service/operators/wrong_build.h"
#include "sim/service/oracles/change_comparison.h"
#include "sim/service/oracles/crash_oracle.h"
#include "sim/service/oracles/inspection.h"
#include "sim/service/oracles/switch_oracle.h"
#include "sim/service/scenario/sizes.h"

namespace sim::service::inline lockstep_internal {

namespace {

using lockstep::detail::Method;

constexpr base::Duration kLeaderWithin = kBounds[static_cast<std::size_t>(Milestone::leader)].within;
// A leader that has no faults needs one commit to fire a timer.
constexpr base::Duration kFiredWithin = std::chrono::seconds(1);

// A member that has no faults catches up within this time, also from a snapshot.
constexpr base::Duration kSettledWithin = std::chrono::seconds(15);
constexpr base::Duration kRespondsWithin = std::chrono::seconds(10);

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

bool is_refusal_after_crashes(const rpc::Status& status) {
  return status == ::service::handler_disabled() || status == ::service::request_refused() || status == ::service::request_crashed();
}

bool is_refusal_in_log(const rpc::Status& status) {
  const bool is_for_key = status == ::service::key_reused() || status == ::service::too_many_keys();
  const bool has_thrown = status.code == rpc::StatusCode::internal && status.message.starts_with(lockstep::detail::kExceptionText);
  return is_for_key || has_thrown || is_refusal_after_crashes(status);
}

const char* count_name(Replay::Fate fate) {
  switch (fate) {
    case Replay::Fate::other_entry: break;
    case Replay::Fate::executed: return "writes_executed";
    case Replay::Fate::repeated: return "writes_repeated";
    case Replay::Fate::superseded: return "writes_superseded";
    case Replay::Fate::waited: return "writes_that_waited_in_the_log";
    case Replay::Fate::without_session: return "writes_in_expired_sessions";
    case Replay::Fate::refused_for_key: return "writes_refused_for_their_keys";
    case Replay::Fate::too_old: return "writes_too_old_for_their_keys";
    case Replay::Fate::retired: return "writes_of_retired_methods";
    case Replay::Fate::refused_by_alarm: return "writes_refused_by_alarms";
  }
  return "other_entries";
}

}  // namespace

bool may_fill_disks(const Plan& plan) {
  return plan.rates.contains("disk.no_space") || std::ranges::contains(plan.actions, ActionKind::disk_full, &Action::kind);
}

std::string_view ServiceOracle::promise(std::string_view oracle) {
  if (oracle == kLinearizability) return "every response is that of a single copy of the service, at some moment during the call";
  if (oracle == kRetries) return "a write takes effect at most once, however often its client retries it";
  if (oracle == kTimers) return "a timer fires, and never before its duration has passed";
  if (oracle == CrashOracle::kName) return CrashOracle::kPromise;
  if (oracle == WrongBuild::kName) return WrongBuild::kPromise;
  if (oracle == WorkOracle::kName) return WorkOracle::kPromise;
  if (oracle == LimitOracle::kName) return LimitOracle::kPromise;
  if (oracle == SwitchOracle::kName) return SwitchOracle::kPromise;
  if (oracle == StreamCheck::kName) return StreamCheck::kPromise;
  if (oracle == OutboxOracle::kName) return OutboxOracle::kPromise;
  return oracle == ActionRun::kName ? ActionRun::kPromise : Reference::promise(oracle);
}

// --- the log ----------------------------------------------------------------------------------------

void ServiceOracle::on_committed(const base::Entry& entry, base::Duration now) {
  check_progress(now);
  const base::LogIndex index = entry.id.index;
  const Subject subject{.index = index};
  const base::Duration appended_after = log_.empty() ? base::Duration() : log_.back().appended_after;
  if (is_simulated_) entries_.push_back(entry);
  const std::uint32_t version_before = replay_.version();
  Committed& committed = log_.emplace_back(Committed{replay_.apply(entry), appended_after, now});
  const Replay::Effect& effect = committed.effect;
  ++counts_[count_name(effect.fate)];
  states_.add(effect.changes, reference_.moment, now);
  waits_.on_applied(entry.id.term, effect, reference_.moment.now);
  if (is_simulated_) outboxes_.on_committed(index, effect, now);
  if (is_simulated_) work_.on_applied(index, effect);
  committed.settled = reference_.take_settled();
  committed.version = replay_.version();
  LimitOracle::Kind kind = effect.result ? LimitOracle::Kind::result : LimitOracle::Kind::tick;
  if (!effect.result && effect.fired.empty()) kind = LimitOracle::Kind::other;
  limits_.on_committed(entry.id, kind, reference_.tables());
  if (replay_.version() > version_before && counts_.contains("writes_executed")) counts_["upgrades_after_writes"] = 1;
  if (effect.is_edited) ++counts_[*effect.is_edited ? "edits_applied" : "edits_refused"];
  if (effect.has_created_row) ++counts_["edits_that_create_rows"];
  if (replay_.erasing_since() == index) ++counts_["drops_with_rows"];
  if (effect.result) ++counts_["outbox_results"];
  had_corrupt_alarm_ = had_corrupt_alarm_ || replay_.has_alarm(etcdserverpb::CORRUPT);
  for (std::string& handler : replay_.disabled()) ever_disabled_.insert(std::move(handler));
  if (!effect.problem.empty()) findings_.safety(kLinearizability, "entry " + base::to_text(index) + " " + effect.problem, subject);
  if (effect.fate == Replay::Fate::without_session) writes_[key_of(effect.call)].without_session = index;
  if (!effect.call.key.empty()) {
    check_key_use(committed, index);
  } else if (effect.fate == Replay::Fate::executed) {
    EqualWrites& writes = writes_[key_of(effect.call)];
    writes.unclaimed.emplace(index, effect.answer);
    if (writes.unclaimed.size() > writes.began.size()) {
      const std::string what = " executes a write (" + call_text(effect.call) + ") more often than clients called it";
      return findings_.safety(kRetries, "entry " + base::to_text(index) + what, subject);
    }
    committed.appended_after = std::max(appended_after, *writes.began.begin());
    committed.asked_by = writes.newest;
  }
  for (const Replay::Timer& timer : effect.fired) check_not_early(timer, now);
  for (auto& open : calls_) note_reference(open.second, now);
}

void ServiceOracle::on_first_applied(base::LogIndex index, const Changes& changes) {
  if (effect_of(index) == nullptr) return;
  const Committed& committed = log_[index.value() - 1];
  work_.check_changes(entries_[index.value() - 1], changes, committed.settled, committed.version);
  const std::string difference = apply_and_compare(definition_, changes, committed.effect.changes, applied_rows_);
  if (difference.empty() || wrong_entry_) return;
  wrong_entry_ = {
      Inspection::kName, "entry " + base::to_text(index) + " leaves other rows than the log gives (" + difference + ")", {.index = index}};
}

// Whether an attempt may have reached a member after half of its key's lifetime. A frozen member has it in its socket at once.
bool ServiceOracle::may_arrive_late(const Call& call, const EqualWrites& writes, base::Duration now) const {
  constexpr base::Duration kDelayMax = std::chrono::milliseconds(100);
  const auto is_open = [&call](const auto& open) { return open.second.call.key == call.key && open.second.call.caller == call.caller; };
  const base::Duration first = *writes.key_called_at;
  const base::Duration last = (std::ranges::any_of(calls_, is_open) ? now : writes.key_sent_until) + kDelayMax;
  if (last - first + drift_gain(plan_, first, last) >= key_options_of(plan_, definition_).lifetime / 2) return true;

  // No member can tell how long the network, or the kernel's queue of connections, has held a request.
  const auto holds_requests = [](const Action& action) {
    return action.kind == ActionKind::cut_link || action.kind == ActionKind::no_descriptors;
  };
  const auto is_of_network = [](const auto& rate) { return !rate.first.starts_with("disk."); };
  const bool may_be_held =
      std::ranges::any_of(plan_.actions, holds_requests) || std::ranges::any_of(plan_.rates, is_of_network) || !plan_.pins.empty();
  return may_be_held && findings_.exempt(Exemption::retry_held_by_network);
}

// Any entry with a call's key may give that call its response.
void ServiceOracle::check_key_use(Committed& committed, base::LogIndex index) {
  const Replay::Effect& effect = committed.effect;
  const bool is_executed = effect.fate == Replay::Fate::executed;
  if (!is_executed && effect.fate != Replay::Fate::repeated && effect.fate != Replay::Fate::refused_for_key) return;
  ++counts_[is_executed ? "writes_with_keys" : "writes_decided_by_their_keys"];
  EqualWrites& writes = writes_[key_of(effect.call)];
  const auto report = [&](const std::string& problem) {
    findings_.safety(kRetries, "entry " + base::to_text(index) + " has a write (" + call_text(effect.call) + ") " + problem,
                     {.index = index});
  };
  if (!writes.key_called_at) return report("with an idempotency key that no client has given it");
  writes.unclaimed.emplace(index, effect.answer);
  committed.asked_by = writes.newest;

  if (!is_executed || !std::exchange(writes.has_used_key, true)) return;
  const base::Duration age_max = committed.at - *writes.key_called_at + drift_gain(plan_, *writes.key_called_at, committed.at);
  if (age_max < key_options_of(plan_, definition_).lifetime) report("that is executed twice within the lifetime of its idempotency key");
  if (is_simulated_ && !may_arrive_late(effect.call, writes, committed.at))
    report("that is executed twice, although each attempt has arrived within half of the lifetime of its idempotency key");
}

void ServiceOracle::report_to(OperationListener& listener) {
  listener_ = &listener;
  reference_.report_to(std::bind_front(&OperationListener::on_step, &listener));
}

void ServiceOracle::on_outside_fault(const std::string& what) {
  if (listener_ != nullptr) listener_->on_fault(what);
}

void ServiceOracle::check_not_early(const Replay::Timer& timer, base::Duration now) {
  const lockstep::detail::TableDefinition* const table = find_table(definition_, timer.table);
  ++counts_[timer.table == "$key_timer"                              ? "key_timers_fired"
            : table == nullptr                                       ? "session_timers_fired"
            : migration_of_task(definition_, timer.table) != nullptr ? "migration_steps"
            : table->is_internal                                     ? "index_fill_steps"
            : table->has_tasks                                       ? "task_steps"
                                                                     : "timers_fired"];
  const base::Duration set_after = log_[timer.since.value() - 1].appended_after;
  if (now - set_after + drift_gain(plan_, set_after, now) >= timer.duration) return;
  findings_.safety(kTimers,
                   "a timer fired early (" + row_name(definition_, timer.table, timer.key) + ", which entry " + base::to_text(timer.since) +
                       " set for " + seconds_text(timer.duration) + ", fired after at most " + seconds_text(now - set_after) + ")",
                   {.index = base::LogIndex(log_.size())});
}

std::optional<Tables> ServiceOracle::rows_at(base::LogIndex applied) const {
  if (applied.value() > log_.size()) return std::nullopt;
  Tables tables;
  for (std::size_t i = 0; i < applied.value(); ++i) apply_changes(log_[i].effect.changes, tables);
  return tables;
}

const Replay::Effect* ServiceOracle::effect_of(base::LogIndex index) const {
  return index == base::LogIndex() || index.value() > log_.size() ? nullptr : &log_[index.value() - 1].effect;
}

std::optional<OperationName> ServiceOracle::asked_by(base::LogIndex index) const {
  return effect_of(index) != nullptr ? log_[index.value() - 1].asked_by : std::nullopt;
}

// --- calls ------------------------------------------------------------------------------------------

ServiceOracle::WriteKey ServiceOracle::key_of(const Call& call) {
  return {call.method->name, lockstep::detail::encode(*call.request), call.caller, call.key};
}

void ServiceOracle::on_called(OperationName name, const Call& call, base::Duration now) {
  const auto [open, is_new] =
      calls_.emplace(name.client, OpenCall{name, call, now, base::LogIndex(log_.size()), is_simulated_ ? replay_.version() : 0});
  ASSERT(is_new);
  ++counts_["sent"];
  request_bytes_max_ = std::max(request_bytes_max_, call.request->ByteSizeLong());
  if (call.rejection) return;
  if (call.method->is_write) {
    EqualWrites& writes = writes_[key_of(call)];
    writes.began.insert(now);
    writes.newest = name;
    if (!call.key.empty() && !writes.key_called_at) writes.key_called_at = now;
  }
  if (call.method->may_wait) reference_.begin_waiting(name.client, call);
  note_reference(open->second, now);
}

// Its next process knows no position.
void ServiceOracle::on_client_gone(std::uint32_t client, base::Duration now) {
  end_call(client, now);
  seen_.erase(client);
}

void ServiceOracle::end_call(std::uint32_t client, base::Duration now) {
  const auto open = calls_.find(client);
  if (open != calls_.end() && !open->second.call.key.empty()) writes_[key_of(open->second.call)].key_sent_until = now;
  calls_.erase(client);
  reference_.end_waiting(client);
}

bool ServiceOracle::waits_for_space(std::uint32_t client) {
  const auto open = calls_.find(client);
  if (open == calls_.end() || !replay_.has_timer_without_space()) return false;
  const Call& call = open->second.call;
  if (call.rejection || call.method->since > replay_.version()) return false;
  const auto fill = replay_.timers().find({reference_.trial(call).waits_for.value_or("") + ".fill", ""});
  return fill != replay_.timers().end() && fill->second.lacks_space();
}

void ServiceOracle::note_reference(OpenCall& open, base::Duration now) {
  if (open.call.rejection || open.call.method->since > replay_.version()) return;  // no member runs the handler
  if (!open.call.method->is_write) open.readable.merge(reference_.read(open.call));
  if (!open.call.method->may_wait) return;
  open.ready_since = reference_.trial(open.call).waits_for ? std::nullopt : std::optional(open.ready_since.value_or(now));
}

bool ServiceOracle::explains(std::uint32_t client, const rpc::Status& status, const std::string& response) const {
  const OpenCall& open = calls_.at(client);
  if (is_unknown(open, status)) return true;
  const Answer answer{static_cast<std::uint8_t>(status.code), response};
  return open.call.method->is_write ? find_execution(open, answer).has_value() : open.readable.contains(answer);
}

bool ServiceOracle::on_ended(std::uint32_t client, const rpc::Status& status, const std::string& response, base::Duration now) {
  check_progress(now);
  const OpenCall open = calls_.at(client);
  end_call(client, now);
  if (is_unknown(open, status)) {
    ++counts_["unknown"];
    const bool had_time = now > faults_until_ + kLeaderWithin && now - open.began >= kRespondsWithin && open.began > faults_until_;
    if (had_time && plan_.scenario == kLifeScenario && !open.call.method->may_wait && !open.call.member && !stall_) {
      stall_ = {Reference::kWaitingCalls,
                "a method does not respond, long after the faults (" + call_text(open.call) + ")",
                {.operation = open.name}};
    }
    return false;
  }
  ++counts_[status.code == rpc::StatusCode::ok ? "acknowledged" : "refused"];
  const Answer answer{static_cast<std::uint8_t>(status.code), response};
  if (open.call.rejection) {
    check_rejection(open.name, open.call, status);
  } else if (status.message.starts_with(lockstep::detail::kExceptionText) && status.message != lockstep::detail::kExceptionText) {
    reject(open, "the text of a handler's exception (" + rpc::to_text(status) + ")");
  } else if (open.call.method->is_write && is_refusal_in_log(status)) {
    check_write(open, answer);
    return false;  // no action expects these
  } else if (status.message.starts_with("lockstep: ")) {
    reject(open, "an error that no fault explains (" + rpc::to_text(status) + ")");
  } else if (open.call.method->is_write) {
    check_write(open, answer);
  } else if (open.call.is_stale && open.call.method->allows_stale) {
    check_stale_read(open, answer);
  } else if (open.readable.contains(answer)) {
    note_seen(open, open.committed_before);
  } else {
    reject(open, "a response that the log gives at no moment during the read (" + answer_text(open.call, answer) + "; now it gives " +
                     result_text(open.call, reference_.trial(open.call)) + ")");
  }
  return true;
}

void ServiceOracle::check_rejection(OperationName name, const Call& call, const rpc::Status& status) {
  ++counts_["calls_rejected_by_authentication"];
  if (static_cast<lockstep::Code>(status.code) == call.rejection) return;
  reject({name, call, {}, {}}, "another result than the error of the service's authenticator (" + rpc::to_text(status) + ")");
}

void ServiceOracle::note_seen(const OpenCall& open, base::LogIndex index) {
  const bool has_positions = std::any_of(definition_.methods.begin(), definition_.methods.end(), std::mem_fn(&Method::allows_stale));
  // A call in the process gives its caller no position that another member could use.
  if (has_positions && !open.call.is_local) states_.advance_to(seen_[open.name.client], index.value());
}

void ServiceOracle::check_stale_read(const OpenCall& open, const Answer& answer) {
  ++counts_[open.readable.contains(answer) ? "stale_reads_that_were_current" : "stale_reads_that_were_old"];
  PastState& state = seen_[open.name.client];
  const std::size_t seen = state.index;
  do {
    for (const Execution& execution : reference_.read_at(state.tables, state.moment, open.call)) {
      if (!execution.waits_for && execution.answer == answer) return;
    }
  } while (states_.advance(state));
  reject(open, "a stale response that is older than its earlier responses (" + answer_text(open.call, answer) +
                   ", although it has seen entry " + std::to_string(seen) + ")");
}

bool ServiceOracle::on_stream_ended(StreamOracle::Id id, const Call& call, const rpc::Status& status) {
  const bool is_known = !is_unknown({{}, call, {}, {}}, status);
  if (is_known && call.rejection) check_rejection(streams_.name_of(id), call, status);
  else if (is_known) streams_.on_ended(id, status);
  streams_.on_closed(id);
  return is_known;
}

lockstep::Result<std::string> ServiceOracle::on_delivery(const std::string& outbox, std::string_view request,
                                                         const lockstep::Delivery& delivery, bool reaches_fake, base::Duration now) {
  ++counts_[reference_.fakes().call_count(delivery.key) == 0 ? "outbox_first_attempts" : "outbox_repeated_attempts"];
  lockstep::Result<std::string> response = lockstep::Error{lockstep::Code::unavailable, "simulated: the request was lost"};
  if (reaches_fake) response = reference_.deliver(outbox, request, delivery);
  outboxes_.on_attempt(outbox, request, delivery, response, now);
  return response;
}

bool ServiceOracle::is_unknown(const OpenCall& open, const rpc::Status& status) const {
  if (status == ::service::session_expired()) {
    return open.call.method->is_write && !open.call.rejection && writes_.at(key_of(open.call)).without_session > open.committed_before;
  }
  if (is_refusal_after_crashes(status)) return !open.call.method->is_write && ever_disabled_.contains(open.call.method->name);
  if (status == ::service::long_stream_broken() || status == ::service::long_read_stalled()) return open.call.method->is_long;
  if (status == ::service::long_read_outgrown("memory"))
    return plan_.sizes.contains("long_key_bytes_max") || plan_.sizes.contains("memory_limit_bytes");
  if (status == ::service::long_read_outgrown("disk space")) return open.call.method->is_long;
  if (status == ::service::status_of(node::ErrorId::corrupt)) return had_corrupt_alarm_;
  if (status == ::service::status_of(node::ErrorId::no_space)) {
    return plan_.sizes.contains("quota_backend_bytes") || replay_.alarms().was_active(etcdserverpb::NOSPACE) || may_fill_disks(plan_);
  }
  if (status == ::service::method_retired(open.call.method->name)) return open.call.method->until <= replay_.version();
  // A member of the previous release may run until it learns of the new version. Any other one must catch up.
  const std::uint32_t version = status.message.starts_with("lockstep: ") ? open.version_before : 1;
  if (status.code == rpc::StatusCode::unimplemented && open.call.method->since > std::max(version, 1U)) return true;
  const bool lacks_method = status.code == rpc::StatusCode::unimplemented && status.message.starts_with("unknown ");
  if (lacks_method && counts_.contains("builds_without_methods")) return findings_.exempt(Exemption::wrong_build_lacks_method);
  if (status.code == rpc::StatusCode::deadline_exceeded) return true;
  // service::Client retries after these.
  const bool lacks_memory = plan_.sizes.contains("memory_limit_bytes") && status.message.starts_with("lockstep: this member is overloaded");
  return open.call.member &&
         (lacks_memory || status.code == rpc::StatusCode::unavailable || status.message.starts_with("stream terminated"));
}

// Calls end in the order of time, so taking the earliest execution that fits never deprives another call of its only one.
std::optional<base::LogIndex> ServiceOracle::find_execution(const OpenCall& open, const Answer& answer) const {
  const std::map<base::LogIndex, Answer>& unclaimed = writes_.at(key_of(open.call)).unclaimed;
  const auto own = std::find_if(unclaimed.upper_bound(open.committed_before), unclaimed.end(),
                                [&](const auto& execution) { return execution.second == answer; });
  return own == unclaimed.end() ? std::nullopt : std::optional(own->first);
}

void ServiceOracle::check_write(const OpenCall& open, const Answer& answer) {
  EqualWrites& writes = writes_[key_of(open.call)];
  const auto first = writes.unclaimed.upper_bound(open.committed_before);
  if (const std::optional<base::LogIndex> own = find_execution(open, answer)) {
    log_[own->value() - 1].asked_by = open.name;
    note_seen(open, *own);
    writes.unclaimed.erase(*own);
    writes.began.erase(writes.began.find(open.began));
  } else if (first == writes.unclaimed.end()) {
    reject(open, "a response to a write that the log does not execute (" + answer_text(open.call, answer) + ")");
  } else {
    reject(open,
           "a response that differs from the one that the log gives (" + answer_text(open.call, answer) + " instead of " +
               answer_text(open.call, first->second) + " at entry " + base::to_text(first->first) + ")",
           first->first);
  }
}

void ServiceOracle::reject(const OpenCall& open, const std::string& what, base::LogIndex index) {
  findings_.safety(kLinearizability, "client " + std::to_string(open.name.client) + " (" + call_text(open.call) + ") received " + what,
                   {.operation = open.name, .index = index});
}

// --- progress ---------------------------------------------------------------------------------------

void ServiceOracle::on_late_fault(base::Duration now) {
  if (now > faults_until_ && findings_.exempt(Exemption::limits_restart_at_late_fault)) faults_until_ = now;
}

void ServiceOracle::on_member_started(std::uint32_t member) {
  for (auto& [client, open] : calls_) open.is_orphaned = open.is_orphaned || open.call.member == member;
}

// Returns nullopt if the call is at a member that never recovers.
std::optional<base::Duration> ServiceOracle::wait_limit(const Call& call) const {
  base::Duration limit = kLeaderWithin;
  for (const Broken& broken : plan_.broken) {
    if (broken.ailment == Ailment::undialled) continue;
    if (call.member == broken.member) return std::nullopt;
    if (!call.member) limit += ::service::Client::kAttemptTimeoutMax;
  }
  return limit;
}

// A call for a method that the cluster lacks waits for the upgrade.
void ServiceOracle::report_waits(base::Duration now) {
  waits_.advance(now);
  for (const auto& [client, open] : calls_) {
    if (open.call.method->since > open.version_before) continue;
    if (open.is_orphaned && findings_.exempt(Exemption::call_at_lost_member)) continue;
    const std::optional<base::Duration> since = open.call.method->may_wait ? open.ready_since : open.began;
    if (since) waits_.on_call_waiting(client, open.call.is_local ? open.call.member : std::nullopt, *since, now);
  }
  const std::optional<base::Duration> owed_since = waits_.take_stream_check(now);
  if (owed_since && streams_.has_starved_reader(*owed_since)) waits_.on_stream_waiting();
}

void ServiceOracle::check_progress(base::Duration now) {
  report_waits(now);
  const bool is_corrupt = replay_.has_alarm(etcdserverpb::CORRUPT);
  if (is_corrupt && now > faults_until_ && findings_.exempt(Exemption::limits_wait_for_alarm)) faults_until_ = now;
  const bool is_full = replay_.has_alarm(etcdserverpb::NOSPACE) || replay_.has_timer_without_space();
  if (is_full && now > faults_until_ && findings_.exempt(Exemption::limits_wait_for_alarm)) full_until_ = now;
  if (stall_ || now <= faults_until_ + kLeaderWithin) return;
  if (plan_.sizes.contains("held_call_bytes") || plan_.sizes.contains("memory_limit_bytes")) streams_.excuse_refused(now);
  const bool are_all_well = plan_.broken.empty() && plan_.spares == 0;
  while (are_all_well && settled_index_.value() < log_.size() && log_[settled_index_.value()].at + kSettledWithin < now &&
         faults_until_ + kSettledWithin < now)
    settled_index_ = settled_index_.next();
  for (const auto& [name, timer] : replay_.timers()) {
    // A full store holds back only the timers that it has parked, and those that wait for such a fill.
    const base::Duration free_from = timer.waits_for.empty() ? faults_until_ : std::max(faults_until_, full_until_);
    const base::Duration counted_from = std::max(log_[timer.since.value() - 1].at, free_from + kLeaderWithin);
    if (now <= counted_from + timer.duration + kFiredWithin) continue;
    const std::string which = row_name(definition_, timer.table, timer.key) + ", which entry " + base::to_text(timer.since) + " set";
    stall_ = {kTimers, "a timer has not fired, long after its duration (" + which + ")", {.index = timer.since}};
  }
  for (const auto& [client, open] : calls_) {
    const std::optional<base::Duration> limit = wait_limit(open.call);
    if (!open.ready_since) continue;
    if ((!limit || open.is_orphaned) && findings_.exempt(Exemption::call_at_lost_member)) continue;
    if (now <= std::max(*open.ready_since, faults_until_) + *limit) continue;
    const std::string who = "client " + std::to_string(client) + " (" + call_text(open.call) + ")";
    stall_ = {Reference::kWaitingCalls, who + " still waits, long after its call could have succeeded", {.operation = open.name}};
  }
}

void ServiceOracle::at_end(base::Duration now) {
  if (wrong_entry_) findings_.safety(wrong_entry_->oracle, wrong_entry_->message, wrong_entry_->subject);
  check_progress(now);
  const base::Duration settled_at = now - *wait_limit({});
  const bool has_settled = settled_at >= faults_until_;
  const std::optional<StreamOracle::Lag> lag = streams_.at_end(has_settled ? std::optional(settled_at) : std::nullopt);
  if (lag && !stall_) stall_ = {StreamCheck::kName, lag->message, lag->subject};
  const bool has_had_space = has_settled && settled_at >= full_until_;
  const std::string neglected = has_had_space ? outboxes_.find_neglected(settled_at) : "";
  if (!neglected.empty() && !stall_) stall_ = {OutboxOracle::kName, neglected, {}};
  const std::string unfinished = has_had_space && is_simulated_ ? work_.find_unfinished(reference_.tables()) : "";
  if (!unfinished.empty()) stall_ = {WorkOracle::kName, unfinished, {}};
  const base::LogIndex dropped = replay_.erasing_since();
  const bool is_erasure_late = has_settled && dropped != base::LogIndex() && log_[dropped.value() - 1].at < settled_at;
  const bool awaits_schema = !replay_.schema() && !plan_.speaks_later.empty();
  if (is_erasure_late && !(awaits_schema && findings_.exempt(Exemption::erasure_waits_for_schema)))
    stall_ = {WorkOracle::kName, "the rows of a dropped table are never erased", {.index = dropped}};
  if (stall_) findings_.report(VerdictKind::liveness, stall_->oracle, stall_->message, stall_->subject);
  reference_.finish();
}

}  // namespace sim::service
