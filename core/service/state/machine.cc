#include "core/service/state/machine.h"

#include <algorithm>
#include <utility>

#include "core/node/command.h"
#include "core/node/parse.h"
#include "core/node/state/cluster_change_log.h"
#include "core/node/state/node_commands.h"
#include "core/node/state/response_header.h"
#include "core/service/evolution/comparison.h"
#include "core/service/state/drops.h"
#include "core/service/state/invariants.h"

namespace service::inline lockstep_internal {

using lockstep::detail::FieldOrder;

namespace {

// Decodes a command as decode() does, but also returns nullopt for a malformed CrashCommand.
std::optional<Command> decode_checked(std::string_view bytes) {
  const std::optional<Command> command = decode(bytes);
  return command && is_about_crash(command->kind) && !decode_crash_command(bytes) ? std::nullopt : command;
}

}  // namespace

Machine::Machine(const io::World& world, sqlite::BackendOptions options, const Schema& schema, node::Level understood,
                 std::string_view build, const Limits& limits)
    : node::Machine(world, std::move(options), bulk_of),
      state_(schema, stores_, limits),
      declared_hash_(state_.declared_schema().hash()),
      first_format_hash_(in_format(state_.declared_schema(), SchemaFormat::first).hash()),
      understood_(understood),
      crash_gate_(world_, *this, build, limits.reported_errors),
      build_check_(world_, *this, base::mix64(crash_gate_.build(), declared_hash_)) {}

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

// A state that this member may still refuse must not raise an alarm. But a member that a crash blocks needs its hashes confirmed.
std::map<base::LogIndex, base::Hash128> Machine::reported_hashes() const {
  if (build_check_.withholds() && !crash_gate_.has_reached_pending()) return {build_check_.stored()};
  return state_marks().all();
}

std::unique_ptr<node::Store> Machine::make_store() {
  return std::make_unique<Store>(world_, options_, *queue_, schema(), state_.limits(),
                                 build_check_.skipped().schema ? nullptr : &declared_schema());
}

void Machine::on_store_replaced() {
  versions_.on_store_replaced();
  crash_gate_.on_store_replaced();
  build_check_.on_store_replaced();
  kept_indexes_.on_store_replaced();
  versions_.report_schema();
  state_.history().restart(applied());
  if (state_.listener() != nullptr) state_.listener()->on_all_changed();
  node::Machine::on_store_replaced();
  state_marks().note(applied(), state_hash());
  if (crash_gate_.is_snapshot_confirmed()) copied_at_ = {};
}

// --- before an entry ----------------------------------------------------------------------------------

// Returns the reason why this build cannot apply the command.
base::Status Machine::check(const std::optional<Command>& command) const {
  if (!command) return schema().foreign_command();
  const std::string_view name = command->name;
  if (command->kind == CommandKind::set_version) return versions_.check(*command);
  if (command->kind == CommandKind::call) {
    const std::optional<std::size_t> method = schema().find_method(name);
    if ((method && schema().definition().methods[*method].is_write) || state_.is_retired(name)) return {};
    return base::fail(base::Code::invalid, "the log holds a call of " + schema().definition().name + "/" + std::string(name) +
                                               ", for which this build has no write handler; run the build that wrote it, and declare "
                                               "new methods with since()");
  }
  // Such an entry was under way when the version rose, and runs no handler.
  if (is_dropped(name)) return {};
  if (command->kind == CommandKind::outbox_result) {
    if (schema().has_handler(WorkKind::result, name) && decode_result(*command)) return {};
    return base::fail(base::Code::invalid, "the log holds a result for the outbox \"" + std::string(name) +
                                               "\", which this build lacks; run the build that wrote it, and raise the service's "
                                               "version when you add an outbox");
  }
  const bool names_handler = command->kind == CommandKind::retry_work || command->kind == CommandKind::resume_fill;
  return names_handler && !schema().has_work_handler(name) ? schema().missing_handler(name) : base::Status();
}

bool Machine::is_applicable(std::string_view command) const {
  if (is_amendment(command)) return false;  // only the leader knows whether its grounds still hold
  if (is_service_command(command)) return check(decode_checked(command)).has_value();
  return !command.empty() && node::is_applicable_node_command(static_cast<std::uint8_t>(command.front()), command.substr(1), understood_);
}

void Machine::stamp(std::span<char> command) {
  if (is_service_command({command.data(), command.size()})) write_stamp(command, {world_.clock.now(), world_.clock.wall_now()});
}

// A comparison would have to begin anew, and might never end. But a state that is too old can only be replaced.
bool Machine::accepts_snapshot(base::MemberId from) {
  if (build_check_.is_comparing() && versions_.too_old_version() == 0) return false;
  return crash_gate_.accepts_snapshot(from);
}

base::Result<bool> Machine::admit(const Request& request) {
  if (build_check_.is_comparing()) return false;
  versions_.look_ahead(request.command.bytes);
  const std::uint64_t old_version = versions_.too_old_version();
  if (old_version == 0) return crash_gate_.admit(request);
  if (request.self != base::MemberId::none) return false;

  // The replay of an archive can get no snapshot.
  return base::fail(base::Code::invalid, too_old(old_version, declared_schema().oldest_version).change +
                                             "; use an earlier build for this part of the archive, or begin at a later base with --from");
}

// --- applying it --------------------------------------------------------------------------------------

base::Result<replica::Effect> Machine::apply(const replica::Command& command, std::string* response) {
  if (!std::exchange(has_applied_command_, true)) {
    state_.history().restart(applied());
    state_marks().note(applied(), state_hash());  // members that this entry blocks have no later hash to compare
  }
  build_check_.begin();
  begin_command(command);
  answer_.begin_response();
  const base::Status executed =
      is_service_command(command.bytes) ? apply_for_service(command, response != nullptr) : apply_for_node(command.bytes);
  if (!executed) return base::fail(executed.error());
  if (checks_invariants_) check_invariants(state_);

  const replica::Effect effect = finish_command(answer_.is(Answer::Kind::response) || answer_.is(Answer::Kind::wait));
  if (response != nullptr) *response = answer_.take_encoded();
  if (base::Status repeated = build_check_.on_applied(); !repeated) return base::fail(repeated.error());
  handlers_.on_applied();
  if (state_.listener() != nullptr) state_.listener()->on_applied();
  return effect;
}

// Each leader begins its term with an empty entry, and its clock has nothing to do with its predecessor's.
replica::Effect Machine::apply_empty(base::EntryId id) {
  if (std::exchange(state_.header().last_stamp, std::nullopt)) state_.store().write_header();
  const replica::Effect effect = node::Machine::apply_empty(id);
  if (state_.listener() != nullptr) state_.listener()->on_applied();
  return effect;
}

base::Status Machine::apply_for_node(std::string_view command) {
  if (command.empty()) return schema().foreign_command();
  const auto kind = static_cast<std::uint8_t>(command.front());
  const node::ClusterChangeLog changes(world_.observer, state_.store(), cluster(), member());
  etcdserverpb::ResponseHeader response_header;
  node::fill_header(*this, response_header);
  const EarlierRules* const before = state_.earlier();
  const std::uint64_t lineage_before = members().lineage().id();
  std::string answer;
  if (!node::apply_node_command(state_.store(), kind, command.substr(1), understood_, response_header, &answer)) {
    if (kind != node::kRaiseLevelCommand) return schema().foreign_command();
    return base::fail(base::Code::invalid, "the log sets a feature level that this build does not support; use the version that wrote it");
  }
  answer_ = Answer::decode(std::move(answer));
  changes.log_members();
  if (kind == node::kAlarmCommand) changes.log_alarm(command.substr(1));
  work_.earlier().on_node_command(before);
  if (members().lineage().id() != lineage_before) resume_if_told(command.substr(1));
  if (state_.earlier() == nullptr && header().level != node::to_number(members().level())) state_.store().write_header();
  return {};
}

void Machine::resume_if_told(std::string_view level_request) {
  lockstep::FeatureLevel request;
  if (!node::parse(request, level_request) || request.resumed_at() == 0) return;
  state_.header().resume(request.resumed_at());
  state_.store().write_header();
}

base::Status Machine::apply_for_service(const replica::Command& logged, bool has_client) {
  const std::optional<Command> command = decode_checked(logged.bytes);
  if (base::Status known = check(command); !known) return known;
  if (base::Status seen = crashes_.check_skip_was_seen(logged.bytes); !seen) return seen;
  if (base::Status known = check_has_rules(members().level()); !known) return known;

  const EarlierRules* const earlier = state_.earlier();
  state_.header().advance(command->stamp.monotonic);
  schema().definition().run.field_order = earlier != nullptr ? earlier->field_order() : FieldOrder::by_number;
  schema().definition().run.fills_whole_indexes = earlier == nullptr;
  if (earlier == nullptr || earlier->keeps_several_rows()) state_.tables().allow_several_garbage_rows();
  Transaction rows = handlers_.begin();
  EntryContext entry{.rows = rows,
                     .earlier = earlier,
                     .command = *command,
                     .caller = logged.requester.user,
                     .answer = answer_,
                     .logged = &logged,
                     .has_client = has_client,
                     .is_reported = logged.id.term == led_term_};
  if (base::Status executed = execute(entry); !executed) return executed;

  crashes_.add_skips(entry);
  versions_.forget_finished_tasks();
  if (std::ranges::any_of(crash_gate_.skips(), &CrashCommand::is_by_operator)) build_check_.forget_noted_entry();
  if (!rows.status()) return rows.status();
  if (checks_invariants_) tables().check_invariants();
  const bool is_call = command->kind == CommandKind::call;
  const std::optional<std::size_t> method = is_call ? schema().find_method(command->name) : std::nullopt;
  handlers_.commit(static_cast<std::uint16_t>(method.value_or(ChangeHistory::kNoMethod)));
  const bool is_of_session = is_call || command->kind == CommandKind::close_session;
  if (is_of_session && command->retry_id() != 0 && !answer_.is(Answer::Kind::wait) && state_.listener() != nullptr)
    state_.listener()->on_session_changed(command->retry_id());
  state_.store().write_header();
  return {};
}

base::Status Machine::execute(EntryContext& entry) {
  const Command& command = entry.command;
  switch (command.kind) {
    case CommandKind::call: return calls_.call(entry);
    case CommandKind::open_session: calls_.open_session(entry); break;
    case CommandKind::close_session: calls_.close_session(entry); break;
    case CommandKind::edit: return calls_.edit(entry);

    case CommandKind::tick: return work_.tick(entry);
    case CommandKind::outbox_result: return work_.take_result(entry);
    case CommandKind::retry_work: return work_.retry(entry);
    case CommandKind::discard_work: work_.discard(entry); break;
    case CommandKind::release:
    case CommandKind::release_timers: work_.release(command); break;
    case CommandKind::resume_fill: work_.earlier().resume_fill(entry); break;

    case CommandKind::set_version: return versions_.set_version(entry);
    case CommandKind::ignore_tasks: versions_.ignore_tasks(entry); break;
    case CommandKind::erase_dropped:
      if (const StoredSchema* const stored = state_.binding_schema())
        erase_dropped(entry.rows, tables(), *stored, command.name, command.number);
      break;

    case CommandKind::skip:
    case CommandKind::retry: break;  // they have had their effect at the entry that they amend
    case CommandKind::confirm_error: crash_gate_.on_confirmed(*decode_crash_command(entry.logged->bytes)); break;
    case CommandKind::count_crash: crashes_.count_crash(entry); break;
    case CommandKind::enable: crashes_.enable(entry); break;
  }
  return {};
}

}  // namespace service
