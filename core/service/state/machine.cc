#include "core/service/state/machine.h"

#include <algorithm>
#include <utility>

#include "core/base/mark.h"
#include "core/base/release.h"
#include "core/node/command.h"
#include "core/node/parse.h"
#include "core/node/state/cluster_change_log.h"
#include "core/node/state/node_commands.h"
#include "core/node/state/response_header.h"
#include "core/service/evolution/comparison.h"
#include "core/service/protocol.h"
#include "core/service/state/invariants.h"

namespace service::inline lockstep_internal {

Machine::Machine(const io::World& world, sqlite::BackendOptions options, const Schema& schema, node::Level understood,
                 std::string_view build, const Limits& limits, base::Duration election_timeout)
    : node::Machine(world, for_table_rows(std::move(options))),
      state_(schema, stores_, limits),
      declared_hash_(state_.declared_schema().hash()),
      first_format_hash_(in_format(state_.declared_schema(), SchemaFormat::first).hash()),
      understood_(understood),
      own_crashes_(world_, *this, build),
      build_check_(world_, *this, base::mix64(own_crashes_.build(), declared_hash_)),
      handlers_(world_, *this, state_, own_crashes_, crashes_, election_timeout) {}

void Machine::check_invariants_always() {
  checks_invariants_ = true;
  applier_.check_changed_keys();
}

std::string_view Machine::name_of_command(std::uint8_t kind) const {
  if (kind == kCallWithKey) return "CallWithKey";
  switch (CommandKind{kind}) {
    case CommandKind::call: return "Call";
    case CommandKind::tick: return "Tick";
    case CommandKind::open_session: return "SessionOpen";
    case CommandKind::close_session: return "SessionClose";
    case CommandKind::set_version: return "ServiceVersionSet";
    case CommandKind::outbox_result: return "OutboxResult";
    case CommandKind::skip: return "CrashSkip";
    case CommandKind::retry: return "CrashRetry";
    case CommandKind::count_crash: return "CrashCount";
    case CommandKind::enable: return "HandlerEnable";
    case CommandKind::confirm_error: return "ErrorConfirm";
    case CommandKind::retry_work: return "WorkRetry";
    case CommandKind::discard_work: return "WorkDiscard";
    case CommandKind::ignore_tasks: return "TasksIgnore";
    case CommandKind::resume_fill: return "FillResume";
    case CommandKind::release: return "HoldRelease";
    case CommandKind::release_timers: return "TimersRelease";
    case CommandKind::erase_dropped: return "DroppedErase";
    case CommandKind::edit: return "Edit";
  }
  return kind == node::kPublishCommand ? "ClusterMemberAttrSet" : kind == node::kAlarmCommand ? "Alarm" : "FeatureLevelSet";
}

base::Result<std::optional<node::ErrorId>> Machine::check_read() {
  const base::Result<std::optional<std::string_view>> row = backend().read(Header::kBucket, Header::kRow);
  if (!row) return base::fail(row.error());
  return std::nullopt;
}

bool Machine::fetch_cold_rows(RowFetch& fetch) {
  if (!fetch.end_run(backend())) return false;
  world_.observer.reached(base::Mark::service_run_abandoned);
  return true;
}

// A state that this member may still refuse must not raise an alarm.
std::map<base::LogIndex, base::Hash128> Machine::reported_hashes() const {
  if (build_check_.withholds()) return {build_check_.stored()};
  return state_marks().all();
}

std::unique_ptr<node::Store> Machine::make_store() {
  return std::make_unique<Store>(world_, options_, *queue_, schema(), state_.limits(),
                                 build_check_.skipped().schema ? nullptr : &declared_schema());
}

void Machine::on_store_replaced() {
  dropper_.reset();
  versions_.on_store_replaced();
  evaluator_.on_schema();
  build_check_.on_store_replaced();
  kept_indexes_.on_store_replaced();
  versions_.report_schema();
  if (applier_.listener() != nullptr) applier_.listener()->on_all_changed();
  node::Machine::on_store_replaced();
  state_marks().note(applied(), state_hash());
}

// --- before an entry ----------------------------------------------------------------------------------

// Only a leader makes an outcome, and this release makes no amendment.
bool Machine::is_applicable(std::string_view command) const {
  if (is_amendment(command) || has_outcome(command)) return false;
  if (!is_service_command(command))
    return !command.empty() && node::is_applicable_node_command(static_cast<std::uint8_t>(command.front()), command.substr(1), understood_);
  const std::optional<Command> decoded = decode_checked(command);
  return decoded && (state_.logs_outcomes() || executor_.check(*decoded));
}

// A comparison would have to begin anew, and might never end. But a state that is too old can only be replaced.
bool Machine::accepts_snapshot() { return !build_check_.is_comparing() || versions_.too_old_version() != 0; }

base::Result<bool> Machine::admit(const Request& request) {
  if (build_check_.is_comparing()) return false;
  versions_.look_ahead(request.command.bytes);
  if (const std::uint64_t old_version = versions_.too_old_version(); old_version != 0) {
    if (request.self != base::MemberId::none) return false;
    // The replay of an archive can get no snapshot.
    return base::fail(base::Code::invalid, too_old(old_version, declared_schema().oldest_version).change +
                                               "; use an earlier build for this part of the archive, or begin at a later base with --from");
  }

  if (base::Result<bool> loaded = own_crashes_.load(); !loaded || !*loaded) return loaded;
  if (request.command.id.index >= own_crashes_.promised_entry().value_or(request.command.id.index.next())) return false;
  // A leader of 0.6.0 does not ask a removed member whether it has applied an entry, so that member must acknowledge none.
  if (members().is_removed(request.self)) return false;
  amended_.begin_entry(request.command.id.index, request.amendments);
  return true;
}

base::Result<std::string> Machine::evaluate_aside(const replica::Command& command) {
  ASSERT(store().pending().is_empty());
  const replica::Command proposed{command.id, command.requester, command_in(command.bytes)};
  const std::optional<Command> decoded = decode_checked(proposed.bytes);
  if (!decoded) return base::fail(schema().foreign_command().error());
  std::string record;
  const State::Evaluation evaluation(state_);
  const base::Status evaluated = executor_.evaluate(proposed, *decoded, RunPlace::before_log, false, record);
  store().pending().clear();
  if (!evaluated) return base::fail(evaluated.error());
  return record;
}

// --- applying it --------------------------------------------------------------------------------------

base::Result<replica::Effect> Machine::apply(const replica::Command& command, std::string* response) {
  // Members that cannot apply this entry have no later hash to compare.
  if (!std::exchange(has_applied_command_, true)) state_marks().note(applied(), state_hash());
  // Another leader's entries begin with an empty one.
  ASSERT(store().pending().is_empty() || store().pending().begins_with(command.id));
  build_check_.begin();
  begin_command({command.id, command.requester, command_in(command.bytes)});
  const base::Status executed = has_outcome(command.bytes)          ? apply_logged(command)
                                : is_service_command(command.bytes) ? evaluate_and_apply(command)
                                                                    : apply_for_node(command);
  if (!executed) return base::fail(executed.error());
  return dropper_ ? go_on(response) : end_command(response);
}

base::Result<replica::Effect> Machine::go_on(std::string* response) {
  if (!dropper_->advance(world_.loop.budget())) return replica::Effect{};
  dropper_.reset();
  return end_command(response);
}

base::Result<replica::Effect> Machine::end_command(std::string* response) {
  if (checks_invariants_) check_invariants(state_, store());

  const replica::Effect effect = finish_command(Answer::kind_of(answer_) != Answer::Kind::error);
  if (response != nullptr) response->assign(answer_);
  base::release(made_here_);
  handlers_.on_applied(applied());
  if (base::Status repeated = build_check_.on_applied(); !repeated) return base::fail(repeated.error());
  if (applier_.listener() != nullptr) applier_.listener()->on_applied();
  return effect;
}

// Each leader begins its term with an empty entry, and its clock has nothing to do with its predecessor's.
replica::Effect Machine::apply_empty(base::EntryId id) {
  drop_pending();
  handlers_.forget_large_outcome();
  if (std::exchange(store().header().last_stamp, std::nullopt)) store().write_header();
  const replica::Effect effect = node::Machine::apply_empty(id);
  if (applier_.listener() != nullptr) applier_.listener()->on_applied();
  return effect;
}

void Machine::drop_pending() {
  if (store().pending().is_empty()) return;
  world_.observer.reached(base::Mark::service_pending_dropped);
  store().pending().clear();
}

base::Status Machine::apply_for_node(const replica::Command& logged) {
  const std::string_view command = logged.bytes;
  if (command.empty()) return schema().foreign_command();
  const auto kind = static_cast<std::uint8_t>(command.front());
  const node::ClusterChangeLog changes(world_.observer, store(), cluster(), member());
  etcdserverpb::ResponseHeader response_header;
  node::fill_header(*this, response_header);
  const EarlierRules* const before = state_.earlier();
  const std::uint64_t lineage_before = members().lineage().id();
  if (!node::apply_node_command(store(), kind, command.substr(1), understood_, response_header, &made_here_)) {
    if (kind != node::kRaiseLevelCommand) return schema().foreign_command();
    return base::fail(base::Code::invalid, "the log sets a feature level that this build does not support; use the version that wrote it");
  }
  changes.log_members();
  if (kind == node::kAlarmCommand) changes.log_alarm(command.substr(1));

  if (work_.earlier().has_restored_skips(before)) {
    std::string record;
    {
      const State::Evaluation evaluation(state_);
      executor_.renumber_skips(logged.id, record);
    }
    if (base::Status applied = apply_outcome(logged.id, nullptr, *decode_outcome(record), false); !applied) return applied;
  }
  answer_ = made_here_;
  if (members().lineage().id() != lineage_before) resume_if_told(command.substr(1));
  if (state_.earlier() == nullptr && header().level != node::to_number(members().level())) store().write_header();
  return {};
}

void Machine::resume_if_told(std::string_view level_request) {
  lockstep::FeatureLevel request;
  if (!node::parse(request, level_request) || request.resumed_at() == 0) return;
  store().header().resume(request.resumed_at());
  store().write_header();
}

base::Status Machine::apply_logged(const replica::Command& logged) {
  const std::optional<LoggedOutcome> outcome = decode_outcome(logged.bytes);
  const std::optional<Command> command = outcome ? decode(outcome->command) : std::nullopt;
  if (!command || !state_.logs_outcomes()) return schema().foreign_command();

  // This member or the leader has diverged just before the switch. The leader may have acknowledged the write, so its rows stay, and the
  // comparison of hashes finds the member that needs a repair.
  if (outcome->based_on != header().write_count) {
    world_.observer.log(io::Level::error, "applied an entry whose outcome was computed on another state; run `lockstep doctor`",
                        {{"log-index", to_text(logged.id.index)}});
  }
  if (command->kind == CommandKind::set_version && Answer::kind_of(outcome->answer) != Answer::Kind::error) {
    if (base::Status fits = versions_.check(*command, false); !fits) return fits;
  }
  base::Status applied = apply_outcome(logged.id, &*command, *outcome, true);
  if (applied && outcome->drops_table) {
    answer_ = made_here_ = outcome->answer;  // the entry's bytes last only for this turn
    dropper_.emplace(store(), schema(), command->name, applier_.change_observer());
  }
  return applied;
}

base::Status Machine::evaluate_and_apply(const replica::Command& logged) {
  const std::optional<Command> command = decode_checked(logged.bytes);
  if (!command) return schema().foreign_command();
  if (base::Status seen = crashes_.check_skip_was_seen(logged.bytes); !seen) return seen;
  // A leader of 0.6.0 has appended it behind the entry that raises the level.
  if (state_.logs_outcomes()) {
    answer_ = made_here_ = Answer::error(command_void()).take_encoded();
    return {};
  }
  if (base::Status known = executor_.check(*command); !known) return known;
  if (base::Status known = check_has_rules(members().level()); !known) return known;
  if (std::ranges::any_of(amended_.skips(), &CrashCommand::is_by_operator)) build_check_.forget_noted_entry();

  {
    const State::Evaluation evaluation(state_);
    base::Status evaluated = executor_.evaluate(logged, *command, RunPlace::after_commit, logged.id.term == led_term_, made_here_);
    if (!evaluated) {
      store().pending().clear();
      return evaluated;
    }
  }
  return apply_outcome(logged.id, &*command, *decode_outcome(made_here_), false);
}

// `command` may be null.
base::Status Machine::apply_outcome(base::EntryId id, const Command* command, const LoggedOutcome& outcome, bool is_from_leader) {
  Store& own = store();
  MachineListener* const listener = applier_.listener();
  if (command != nullptr) own.header().advance(command->stamp.monotonic);
  if (state_.earlier() == nullptr || state_.earlier()->keeps_several_rows()) own.tables().allow_several_garbage_rows();
  if (base::Status applied = applier_.apply(own, outcome, is_from_leader); !applied) return applied;
  own.write_header();
  answer_ = outcome.answer;

  if (own.pending().begins_with(id)) {
    const EntryReports reports = own.pending().drop_applied();
    handlers_.reports().report(reports.lines, reports.samples);
    if (reports.refused_bytes > 0 && listener != nullptr) listener->on_refused_for_room(reports.refused_bytes);
  }
  if (command == nullptr) return {};
  if (command->kind == CommandKind::set_version) {
    evaluator_.on_schema();
    versions_.report_schema();
  }
  const bool has_ended = command->kind == CommandKind::call && Answer::kind_of(answer_) != Answer::Kind::wait;
  if (has_ended && command->retry_id() != 0 && listener != nullptr) listener->on_session_changed(command->retry_id());
  return {};
}

}  // namespace service
