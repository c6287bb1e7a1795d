#include "core/service/state/machine.h"

#include <utility>

#include "core/base/assert.h"
#include "core/node/answer.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/state/cluster_change_log.h"
#include "core/node/state/node_commands.h"
#include "core/node/state/response_header.h"
#include "core/service/protocol.h"
#include "core/service/state/drops.h"
#include "core/service/state/sessions.h"
#include "lockstep/sessions.pb.h"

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
                 std::string_view build)
    : node::Machine(world, std::move(options), bulk_of),
      schema_(schema),
      declared_(service::declared_schema(schema)),
      declared_hash_(declared_.hash()),
      understood_(understood),
      reports_(world_, schema.definition()),
      timer_costs_(schema.table_names().size(), io::kTurnShare),
      crash_gate_(world_, *this, build),
      build_check_(world_, *this, base::mix64(crash_gate_.build(), declared_hash_)) {
  for (const Method& method : schema.definition().methods) requests_.emplace_back(method.request->New());
}

node::Level Machine::level_of_command(std::uint8_t kind) const {
  if (kind == kCallWithKey) return node::Level::idempotency_keys;
  if (CommandKind{kind} == CommandKind::outbox_result) return node::Level::outboxes;
  if (CommandKind{kind} >= CommandKind::erase_dropped) return node::Level::stored_schema;
  if (CommandKind{kind} >= CommandKind::retry_work) return node::Level::kept_work;
  if (is_about_crash(CommandKind{kind})) return node::Level::crashes;
  return kind == node::kAlarmCommand ? node::Level::alarms : node::Level::first;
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
    case CommandKind::retry_work: return "WorkRetry";
    case CommandKind::discard_work: return "WorkDiscard";
    case CommandKind::resume_fill: return "FillResume";
    case CommandKind::release: return "HoldRelease";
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

Transaction Machine::begin() {
  return {schema_, store().tables(), world_.loop.budget(), this, stores_schema() ? &store().row_check() : nullptr, work_observer_};
}

void Machine::on_store_replaced() {
  held_version_ = 0;
  build_check_.on_store_replaced();
  report_schema();
  history_.restart(applied());
  if (listener_ != nullptr) listener_->on_all_changed();
  node::Machine::on_store_replaced();
  state_marks().note(applied(), state_hash());
  if (crash_gate_.is_snapshot_confirmed()) copied_at_ = {};
}

bool Machine::has_precise_limits() const { return members().level() >= node::Level::precise_limits; }

void Machine::commit(std::uint16_t method) {
  Header& header = store().header();
  ++header.write_count;
  store().tables().commit([&](TableId table, std::string_view key, std::optional<std::string_view> value, std::uint64_t hash) {
    if (on_change_) on_change_(tables().name(table), key, value);
    if (table == schema_.keys()) store().key_index().on_committed(key, value.has_value());
    header.changes = base::mix64(header.changes, hash);
    history_.add(applied().next(), method, table, hash);
    if (listener_ != nullptr && table < schema_.own_table_count()) listener_->on_changed(table, key, value.has_value());
  });
  for (const std::string& condition : effects_.notified) {
    if (listener_ != nullptr) listener_->on_notified(condition);
  }
  reports_.report(effects_);
  drop_effects();
}

base::Status Machine::execute(const Command& command, std::string_view caller, std::string& answer) {
  schema_.definition().field_order = members().level() >= node::Level::canonical_bytes ? FieldOrder::by_number : FieldOrder::unknown_last;
  if (members().level() >= node::Level::superseded_rows) store().tables().allow_several_garbage_rows();
  Transaction rows = begin();
  Sessions sessions(schema_, rows, caller, header().now);
  std::uint16_t method = ChangeHistory::kNoMethod;
  if (command.kind != CommandKind::call) node::begin_ok(answer);
  switch (command.kind) {
    case CommandKind::call:
      method = static_cast<std::uint16_t>(schema_.find_method(command.name).value_or(method));
      if (base::Status called = call(rows, command, caller, answer); !called) return called;
      break;
    case CommandKind::tick:
      if (base::Status fired = fire_timers(rows, command); !fired) return fired;
      break;
    case CommandKind::open_session:
      if (const std::optional<std::uint64_t> id = sessions.open(command.session, std::chrono::milliseconds(command.number))) {
        lockstep::OpenSessionResponse response;
        response.set_id(session_text(*id));
        response.set_timeout_ms(command.number);
        static_cast<void>(response.AppendToString(&answer));
      } else {
        answer = answer_of(failure(rpc::StatusCode::resource_exhausted, "too many sessions are open; reuse sessions, and close them"));
      }
      break;
    case CommandKind::close_session: sessions.close(command.session); break;
    case CommandKind::set_version:
      if (base::Status set = set_version(rows, command); !set) return set;
      break;
    case CommandKind::outbox_result:
      if (base::Status taken = take_result(rows, command, answer); !taken) return taken;
      break;
    case CommandKind::skip:
    case CommandKind::retry: break;  // they have had their effect at the entry that they amend
    case CommandKind::count_crash: {
      const CrashCommand crash = *decode_crash_command(applying_command_->bytes);
      count_crash(rows, crash, crash_now(crash.step, crash.request));
      break;
    }
    case CommandKind::enable: enable(rows, command.name); break;
    case CommandKind::retry_work:
      if (base::Status retried = retry_work(rows, command, answer); !retried) return retried;
      break;
    case CommandKind::discard_work: discard_work(rows, command.number, answer); break;
    case CommandKind::resume_fill: resume_fill(rows, command.name); break;
    case CommandKind::release: store().header().is_held = false; break;
    case CommandKind::erase_dropped:
      if (binding_schema() != nullptr) erase_dropped(rows, tables(), *binding_schema(), command.name, command.number);
      break;
    case CommandKind::edit:
      if (base::Status edited = edit(rows, command, caller, answer); !edited) return edited;
      break;
  }
  add_skips(rows);
  if (!rows.status()) return rows.status();
  commit(method);
  if (command.retry_id() != 0 && answer.front() != kWaitAnswer && listener_ != nullptr) listener_->on_session_changed(command.retry_id());
  return {};
}

// Returns the reason why this build cannot apply the command.
base::Status Machine::check(const std::optional<Command>& command) const {
  const std::string& name = schema_.definition().name;
  if (!command)
    return base::fail(base::Code::invalid, "the log holds a command that is not for " + name + "; run the program that wrote it");
  if (command->kind == CommandKind::set_version) return check_version(*command);
  // Such an entry was under way when the version rose, and runs no handler.
  if (command->kind != CommandKind::call && is_dropped(command->name)) return {};
  if (command->kind == CommandKind::outbox_result) {
    if (find_outbox(schema_.definition(), command->name) != nullptr && decode_result(*command)) return {};
    return base::fail(base::Code::invalid, "the log holds a result for the outbox \"" + std::string(command->name) +
                                               "\", which this build lacks; run the build that wrote it, and raise the service's "
                                               "version when you add an outbox");
  }
  const bool names_handler = command->kind == CommandKind::retry_work || command->kind == CommandKind::resume_fill;
  if (names_handler && !has_work_handler(command->name)) {
    return base::fail(base::Code::invalid, "the log runs `" + std::string(command->name) + "` of " + name +
                                               ", which this build lacks; declare it as in the build that wrote the log");
  }
  if (command->kind != CommandKind::call) return {};
  const std::optional<std::size_t> method = schema_.find_method(command->name);
  if (method && schema_.definition().methods[*method].is_write) return {};
  if (is_retired(command->name)) return {};
  return base::fail(base::Code::invalid, "the log holds a call of " + name + "/" + std::string(command->name) +
                                             ", for which this build has no write handler; run the build that wrote it, and declare "
                                             "new methods with since()");
}

base::Status Machine::check_hooks(const Command& command) const {
  const std::optional<std::vector<NamedHook>> hooks = decode_hooks(command.payload);
  if (!hooks) return check(std::nullopt);
  for (const NamedHook& hook : *hooks) {
    if (hook.version <= header().version || find_hook(schema_.definition(), hook.name) != nullptr) continue;
    return base::fail(base::Code::invalid, "the log runs `" + std::string(hook.name) + "` of " + schema_.definition().name +
                                               ", which this build lacks; declare it as in the build that wrote the log");
  }
  return {};
}

bool Machine::is_applicable(std::string_view command) const {
  if (is_amendment(command)) return false;  // only the leader knows whether its grounds still hold
  if (is_service_command(command)) return check(decode_checked(command)).has_value();
  return !command.empty() && node::is_applicable_node_command(static_cast<std::uint8_t>(command.front()), command.substr(1), understood_);
}

void Machine::stamp(std::span<char> command) {
  if (is_service_command({command.data(), command.size()})) write_stamp(command, {world_.clock.now(), world_.clock.wall_now()});
}

base::Status Machine::apply_for_node(std::string_view command, std::string* response) {
  if (command.empty()) return check(std::nullopt);
  const auto kind = static_cast<std::uint8_t>(command.front());
  const node::ClusterChangeLog changes(world_.observer, store(), cluster(), member());
  etcdserverpb::ResponseHeader response_header;
  node::fill_header(*this, response_header);
  const node::Level level_before = members().level();
  if (!node::apply_node_command(store(), kind, command.substr(1), response_header, response)) return check(std::nullopt);
  changes.log_members();
  if (kind == node::kAlarmCommand) changes.log_alarm(command.substr(1));

  // No cluster skips an entry below that level, so these rows come from a backup.
  if (level_before < node::Level::crashes && keeps_work() && crash_tables().skipped_count() > 0) {
    Transaction rows = begin();
    crash_tables().forget_entries(rows);
    commit(ChangeHistory::kNoMethod);
    store().write_header();
  }
  return {};
}

base::Result<replica::Effect> Machine::apply(const replica::Command& command, std::string* response) {
  if (!std::exchange(has_history_, true)) {
    history_.restart(applied());
    state_marks().note(applied(), state_hash());  // members that this entry blocks have no later hash to compare
  }
  build_check_.begin();
  begin_command(command);
  unwanted_answer_.clear();
  std::string& answer = response != nullptr ? *response : unwanted_answer_;
  if (is_service_command(command.bytes)) {
    const std::optional<Command> decoded = decode_checked(command.bytes);
    if (base::Status known = check(decoded); !known) return base::fail(known.error());
    if (base::Status seen = check_skip_was_seen(command.bytes); !seen) return base::fail(seen.error());
    store().header().advance(decoded->stamp.monotonic);
    is_entry_reported_ = command.id.term == led_term_;
    applying_command_ = &command;
    step_ = 0;
    const base::Status executed = execute(*decoded, command.requester.user, answer);
    applying_command_ = nullptr;
    is_entry_reported_ = false;
    if (!executed) return base::fail(executed.error());
    store().write_header();
  } else if (base::Status executed = apply_for_node(command.bytes, &answer); !executed) {
    return base::fail(executed.error());
  }
  const replica::Effect effect = finish_command(answer.front() == 0 || answer.front() == kWaitAnswer);
  if (base::Status repeated = build_check_.on_applied(); !repeated) return base::fail(repeated.error());
  if (storing_bytes_ > 0 && !CommitWait::is_linked() && !wait_for_commit(*this)) on_committed();
  if (listener_ != nullptr) listener_->on_applied();
  return effect;
}

// Each leader begins its term with an empty entry, and its clock has nothing to do with its predecessor's.
replica::Effect Machine::apply_empty(base::EntryId id) {
  if (std::exchange(store().header().last_stamp, std::nullopt)) store().write_header();
  const replica::Effect effect = node::Machine::apply_empty(id);
  if (listener_ != nullptr) listener_->on_applied();
  return effect;
}

}  // namespace service
