#include "core/service/recovery/recovery.h"

#include <algorithm>
#include <chrono>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/node/parse.h"
#include "core/node/server/client_port.h"

namespace service::inline lockstep_internal {

namespace {

// A decision that finds no quorum now must not take effect hours later.
constexpr base::Duration kOperatorSkipLifetime = std::chrono::seconds(10);
constexpr base::Duration kBlockedLogInterval = std::chrono::seconds(30);

}  // namespace

CrashRecovery::CrashRecovery(CallContext& context, bool skips_automatically)
    : context_(context), skips_automatically_(skips_automatically) {
  // on_timer() reports an error, because the member is still starting here.
  is_over_ = gate().load().value_or(false) && gate().pending() == nullptr && gate().uncounted().empty();
  if (!is_over_) context_.world.clock.arm(timer_, context_.world.clock.now());
}

bool CrashRecovery::delay_serving(io::Completion& done) {
  if (!is_over_) delayed_ = &done;
  return !is_over_;
}

void CrashRecovery::stop() {
  is_stopped_ = true;
  timer_.disarm();
  round_.stop();
  own_poll_.stop();
  counter_.cancel();
}

void CrashRecovery::on_timer() {
  if (context_.is_stopped) return;
  const base::Result<bool> loaded = gate().load();
  if (!loaded) return context_.failure.on_read_failed(loaded.error());
  if (gate().pending() != nullptr) return begin_round();
  if (*loaded && gate().uncounted().empty()) {
    is_over_ = true;
    if (delayed_ != nullptr) delayed_->complete({});
    return;
  }
  if (*loaded) count_crash();
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.heartbeat_interval);
}

std::string CrashRecovery::handler_name(const CrashRecord& record) const {
  return service::handler_name(context_.machine.schema().definition(), record.handler);
}

// --- an entry that blocks this member -----------------------------------------------------------------

std::string CrashRecovery::blocking_handler() const { return handler_name(*gate().pending()); }

std::string CrashRecovery::waits_for() const {
  if (context_.leadership.leader() == base::MemberId::none) return "the cluster has no leader; start the members that are down";
  if (unconfirmed_ != base::MemberId::none) {
    return "member " + to_text(unconfirmed_) +
           " has applied the entry, so nothing is skipped; no majority of the voters confirms its state, so it may have diverged; start "
           "the members that are down, run a build that does not crash in it, or see `lockstep crashes trust --help`";
  }
  if (!judged_ || judged_->first != gate().pending()->entry) return "this member has not yet compared its crash with the other members";
  return judged_->second.kind == CrashJudgement::Kind::skip ? "the leader is about to skip the entry" : judged_->second.reason;
}

rpc::Status CrashRecovery::skip_for_operator() {
  const base::LogIndex entry = gate().pending()->entry;
  const bool is_judged = judged_ && judged_->first == entry && context_.leadership.leader() != base::MemberId::none;
  if (!is_judged) return failure(rpc::StatusCode::unavailable, waits_for());
  const CrashJudgement::Kind kind = judged_->second.kind;
  if (kind != CrashJudgement::Kind::needs_operator && kind != CrashJudgement::Kind::skip) {
    return failure(rpc::StatusCode::failed_precondition, waits_for());
  }
  operator_skips_until_ = {entry, context_.world.clock.now() + kOperatorSkipLifetime};
  context_.world.observer.log(io::Level::warn, "an operator asks to skip an entry, which may lose an acknowledged write",
                              {{"log-index", to_text(entry)}});
  return {};
}

rpc::Status CrashRecovery::trust_for_operator(base::MemberId member) {
  if (member == context_.machine.member()) return failure(rpc::StatusCode::failed_precondition, "the entry blocks that member too");
  trusted_ = {gate().pending()->entry, member};
  context_.world.observer.log(io::Level::warn, "an operator accepts the state of a member, which may lose an acknowledged write",
                              {{"log-index", to_text(trusted_.first)}, {"member", to_text(member)}});
  return {};
}

void CrashRecovery::update_sources() {
  const base::LogIndex entry = gate().pending()->entry;
  std::set<base::MemberId> sources = own_poll_.confirmed(entry).value_or(std::set<base::MemberId>());
  if (trusted_.first == entry) sources.insert(trusted_.second);
  gate().set_sources(std::move(sources));
}

lockstep::CrashReport CrashRecovery::own_report() const {
  lockstep::CrashReport report;
  report.set_cluster_id(context_.machine.cluster().value());
  report.set_member_id(context_.machine.member().value());
  report.set_build(gate().build());
  report.set_applied(context_.replica.applied().value());
  report.set_is_installing(context_.replica.is_installing());
  report.set_is_log_full(context_.replica.is_log_full());
  report.set_skips_automatically(skips_automatically_);
  for (const auto& [entry, step] : gate().unconfirmed_errors()) {
    lockstep::CrashReport::Step& error = *report.add_unconfirmed_errors();
    error.set_entry(entry.value());
    error.set_step(step);
  }
  const CrashRecord* const pending = gate().pending();
  // Another build promises nothing, although it asks for its retry only when it has reached the entry.
  if (pending == nullptr || (pending->build != gate().build() && gate().retry_id() == 0)) return report;
  lockstep::CrashReport::Record& record = *report.mutable_record();
  record.set_entry(pending->entry.value());
  record.set_request_id(pending->request_id);
  record.set_step(pending->step);
  record.set_is_first_attempt(pending->is_first_attempt());
  record.set_is_reached(gate().has_reached_pending());
  record.set_was_killed(pending->is_from_note());
  record.set_has_returned(gate().has_pending_returned());
  record.set_checks_sources(true);
  for (const base::MemberId source : gate().sources()) record.add_sources(source.value());
  record.set_retry_id(gate().retry_id());
  record.set_operator_skips(operator_skips_until_.first == pending->entry && context_.world.clock.now() < operator_skips_until_.second);
  return report;
}

void CrashRecovery::serve_administrators() { port_->serve_administrators(); }

void CrashRecovery::begin_round() {
  serve_administrators();
  log_wait();
  update_sources();
  own_poll_.refresh(gate().pending()->entry);
  const lockstep::CrashReport report = own_report();
  help(report);
  round_term_ = is_leader() ? std::optional(context_.replica.status().term) : std::nullopt;
  round_.follow(node::peers_of(context_.replica.configuration(), context_.machine.member()));
  round_.ask(kPeerCrashPath, report.SerializeAsString(), context_.config.election_timeout);
}

void CrashRecovery::log_wait() {
  const base::Instant now = context_.world.clock.now();
  const std::string reason = waits_for();
  if (reason == logged_ && now < logs_again_at_) return;
  logged_ = reason;
  logs_again_at_ = now + kBlockedLogInterval;
  context_.world.observer.log(io::Level::warn, "this member has crashed in a log entry, and serves no clients until it is past that entry",
                              {{"log-index", to_text(gate().pending()->entry)}, {"handler", blocking_handler()}, {"reason", reason}});
}

CrashFacts CrashRecovery::facts_of(const std::vector<node::PeerResponse>& responses) const {
  const lockstep::CrashReport own = own_report();
  CrashFacts facts{own.record(), {}, context_.machine.skips_crashes(), !context_.replica.has_applied_configuration()};
  const raft::Configuration& configuration = context_.replica.configuration();
  for (const raft::Member& listed : configuration.members) {
    ReportedMember& member = facts.members.emplace_back(ReportedMember{listed.id, configuration.is_voter(listed.id), std::nullopt});
    if (listed.id == context_.machine.member()) member.report = own;
    for (const node::PeerResponse& response : responses) {
      lockstep::CrashReport report;
      if (response.member != listed.id || !response.answer || !node::parse(report, *response.answer)) continue;
      // Another member may have taken over its address.
      if (report.cluster_id() == own.cluster_id() && report.member_id() == listed.id.value()) member.report = report;
    }
  }
  return facts;
}

void CrashRecovery::on_round_over(const std::vector<node::PeerResponse>& responses) {
  context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.heartbeat_interval);
  if (context_.is_stopped || gate().pending() == nullptr) return;
  // Without the hashes, every member that has applied the entry would seem to have diverged.
  if (!own_poll_.confirmed(gate().pending()->entry)) return;
  update_sources();
  const CrashFacts facts = facts_of(responses);
  find_unconfirmed(facts);
  if (!gate().has_reached_pending()) return;
  const CrashJudgement& judgement = judged_.emplace(gate().pending()->entry, judge_crash(facts)).second;
  // The operator has not known this, and the request would take effect as soon as that member misses one of the leader's rounds.
  if (judgement.kind == CrashJudgement::Kind::applied_elsewhere) operator_skips_until_ = {};
  if (!is_leader()) return;
  if (!judgement.voters_past_it.empty()) return hand_over(judgement.voters_past_it);
  const bool are_promises_fresh = round_term_ == context_.replica.status().term;
  if (judgement.kind == CrashJudgement::Kind::skip && are_promises_fresh) append_skip(facts, judgement.is_by_operator);
}

// Only a leader sends snapshots, and a blocked leader hands over to any source.
void CrashRecovery::find_unconfirmed(const CrashFacts& facts) {
  const std::set<base::MemberId> sources = gate().sources();
  unconfirmed_ = {};
  for (const ReportedMember& member : facts.members) {
    if (!member.is_voter || !member.report || member.report->applied() < gate().pending()->entry.value() || sources.contains(member.id))
      continue;
    if (member.id == context_.leadership.leader() || (unconfirmed_ == base::MemberId::none && sources.empty())) unconfirmed_ = member.id;
  }

  // A leader that has joined after the end of this member's log takes part in no poll, and only its snapshot could bring that news.
  const base::MemberId leader = context_.leadership.leader();
  const bool is_unlisted = leader != base::MemberId::none && context_.replica.configuration().find(leader) == nullptr;
  if (is_unlisted && gate().offered_by() == leader && !sources.contains(leader)) unconfirmed_ = leader;
}

// The voters take turns, because one that responds may be unable to lead: its disk may hang. A leader appends nothing while it hands over,
// so it pauses after each attempt. Otherwise neither a fixed build nor the operator could get a `retry` into the log.
void CrashRecovery::hand_over(const std::vector<base::MemberId>& voters) {
  const base::Instant now = context_.world.clock.now();
  if (now < hands_over_at_) return;
  hands_over_at_ = now + 3 * context_.config.election_timeout;
  context_.replica.transfer_leadership(voters[handover_count_++ % voters.size()]);
}

void CrashRecovery::append_skip(const CrashFacts& facts, bool is_by_operator) {
  const lockstep::CrashReport::Record& record = facts.record;
  ASSERT(is_leader());
  ASSERT(round_term_ == context_.replica.status().term);
  ASSERT(context_.machine.skips_crashes());
  ASSERT(is_by_operator || record.is_first_attempt());
  ASSERT(record.entry() == context_.replica.applied().next().value());
  const std::tuple decision(context_.replica.status().term, record.entry(), record.step());
  if (skipped_ == decision) return;
  const std::string handler = blocking_handler();
  // Two leaders that decide the same count one crash.
  const std::uint64_t id = base::mix64(base::mix64(record.request_id(), record.entry()), record.step());
  CrashCommand skip{CommandKind::skip, base::LogIndex(record.entry()), handler, record.step(), is_by_operator, id};
  for (const ReportedMember& member : facts.members) {
    if (member.report && member.report->record().entry() == record.entry()) skip.builds.insert(member.report->build());
  }
  if (context_.replica.append_amendment(encode_crash_command(skip))) skipped_ = decision;
}

// --- an entry that blocks any member ------------------------------------------------------------------

std::optional<std::string> CrashRecovery::respond(std::string_view request) {
  lockstep::CrashReport report;
  if (is_stopped_ || context_.is_stopped || !node::parse(report, request)) return std::nullopt;
  if (report.cluster_id() == context_.machine.cluster().value()) help(report);
  return own_report().SerializeAsString();
}

bool CrashRecovery::is_source_for(const lockstep::CrashReport::Record& record) const {
  return std::ranges::contains(record.sources(), context_.machine.member().value());
}

void CrashRecovery::help(const lockstep::CrashReport& report) {
  const lockstep::CrashReport::Record& record = report.record();
  const base::MemberId member(report.member_id());
  const base::LogIndex entry(record.entry());
  const bool is_member = context_.replica.configuration().find(member) != nullptr;
  if (!is_leader() || !is_member || !record.is_reached() || record.entry() == 0 || entry > context_.replica.status().last) return;
  // The log brings a `skip` or a `retry` to the member, unless the member has no room for the entries before it.
  const bool is_released_by_log = record.retry_id() != 0 || context_.machine.crash_tables().was_skipped(entry, record.step());
  if (entry <= context_.replica.applied() && (!is_released_by_log || report.is_log_full())) {
    if (!report.is_installing() && member != context_.machine.member() && is_source_for(record)) context_.replica.send_snapshot(member);
    return;
  }
  const std::pair retry(context_.replica.status().term, record.retry_id());
  if (record.retry_id() == 0 || !context_.machine.skips_crashes() || retried_[member] == retry) return;
  round_term_.reset();
  if (context_.replica.append_amendment(encode_crash_command({CommandKind::retry, entry, {}, 0, false, record.retry_id()}))) {
    retried_[member] = retry;
  }
}

// --- crashes outside the log --------------------------------------------------------------------------

void CrashRecovery::count_crash() {
  if (counter_.is_pending()) return;
  if (context_.is_below_floor()) {
    // The level rises only after this member has passed here. But until it has caught up with its leader, the cluster may be above the floor.
    const replica::Status status = context_.replica.status();
    if (status.leader != base::MemberId::none && status.applied_term == status.term && status.applied == status.committed)
      gate().on_counted();
    return;
  }
  const CrashRecord& record = gate().uncounted().front();
  const std::string handler = handler_name(record);
  const std::uint64_t id = context_.world.random.draw("crash", {gate().uncounted().size()});
  const CrashCommand crash{CommandKind::count_crash, {}, handler, record.step, false, id, {gate().build()}, record.request_id};
  counter_.propose_until_applied(encode_crash_command(crash));
}

}  // namespace service
