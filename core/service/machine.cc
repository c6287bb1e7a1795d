#include "core/service/machine.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/node/answer.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/node/state/cluster_change_log.h"
#include "core/node/state/node_commands.h"
#include "core/node/state/response_header.h"
#include "core/service/protocol.h"
#include "core/service/sessions.h"
#include "io/work_list.h"
#include "lockstep/sessions.pb.h"

namespace service {

using lockstep::detail::FieldOrder;
using lockstep::detail::Outcome;

Machine::Machine(const io::World& world, sqlite::BackendOptions options, const Schema& schema, node::Level understood)
    : node::Machine(world, std::move(options), bulk_of), schema_(schema), understood_(understood) {
  for (const Method& method : schema.definition().methods) requests_.emplace_back(method.request->New());
}

node::Level Machine::level_of_command(std::uint8_t kind) const {
  return kind == node::kAlarmCommand ? node::Level::alarms : node::Level::first;
}

std::string_view Machine::name_of_command(std::uint8_t kind) const {
  switch (CommandKind{kind}) {
    case CommandKind::call: return "Call";
    case CommandKind::tick: return "Tick";
    case CommandKind::open_session: return "SessionOpen";
    case CommandKind::close_session: return "SessionClose";
    case CommandKind::set_version: return "ServiceVersionSet";
  }
  return kind == node::kPublishCommand ? "ClusterMemberAttrSet" : kind == node::kAlarmCommand ? "Alarm" : "FeatureLevelSet";
}

base::Result<std::optional<node::ErrorId>> Machine::check_read() {
  const base::Result<std::optional<std::string_view>> row = backend().read(Header::kBucket, Header::kRow);
  if (!row) return base::fail(row.error());
  return std::nullopt;
}

std::optional<lockstep::Time> Machine::next_deadline() const {
  if (alarms().is_active(etcdserverpb::CORRUPT)) return std::nullopt;
  const std::optional<Deadline> first = first_deadline(schema_, tables());
  return first ? std::optional(first->at) : std::nullopt;
}

void Machine::on_store_replaced() {
  history_.restart(applied());
  if (listener_ != nullptr) listener_->on_replaced();
  node::Machine::on_store_replaced();
}

// --- handlers ---------------------------------------------------------------------------------------

void Machine::describe(lockstep::Write& at, std::string_view caller, const Stamp& stamp) const {
  at.caller = caller;
  at.version = static_cast<std::uint32_t>(header().version);
  at.now = header().now;
  at.index = header().write_count + 1;
  at.wall_time += base::Duration(stamp.wall.nanoseconds);
}

base::Status Machine::run_handler(Transaction& rows, std::size_t method, std::string_view request, lockstep::Write& at,
                                  std::string& answer) {
  const Method& handler = schema_.definition().methods[method];
  google::protobuf::Message& message = *requests_[method];
  const base::Duration spent_before = world_.loop.budget().spent();
  world_.loop.budget().pay(io::Work::kilobyte, request.size() / 1024);
  node::begin_ok(answer);
  const auto parse_and_run = [&]() -> Outcome {
    if (lockstep::detail::parse_message(request, message)) return handler.handler(at, message, answer);
    return lockstep::Error{lockstep::Code::invalid_argument, malformed(*message.GetDescriptor()).message};
  };
  const base::Result<Outcome> outcome = rows.run(std::cref(parse_and_run), handler.is_write);
  if (!outcome) return base::fail(outcome.error());
  if (const auto* const error = std::get_if<lockstep::Error>(&*outcome)) answer = static_cast<char>(error->code) + error->message;
  if (const auto* const wait = std::get_if<lockstep::Wait>(&*outcome)) answer = kWaitAnswer + wait->condition;
  if (outcome->index() != 0) notified_.clear();
  world_.loop.budget().pay(io::Work::kilobyte, answer.size() / 1024);
  warn_if_slow(handler.name, spent_before);
  return {};
}

// A handler cannot be interrupted, so only its author can keep it short.
void Machine::warn_if_slow(std::string_view handler, base::Duration spent_before) {
  const base::Duration cost = world_.loop.budget().spent() - spent_before;
  if (cost <= io::kTurnMax || (warned_at_ && world_.clock.now() < *warned_at_ + std::chrono::seconds(10))) return;
  warned_at_ = world_.clock.now();
  world_.observer.log(io::Level::warn, "a handler used so many rows that it delayed all other requests; split its work into several calls",
                      {{"handler", handler}, {"estimated-time", base::duration_text(cost)}});
}

base::Result<std::string> Machine::read(std::size_t method, std::string_view request, std::string_view caller) {
  Transaction rows(schema_, store().tables(), world_.loop.budget());
  lockstep::Write at(notified_);
  describe(at, caller, {});
  std::string answer;
  if (base::Status ran = run_handler(rows, method, request, at, answer); !ran) return base::fail(ran.error());
  return answer;
}

base::Result<std::optional<double>> Machine::measure(const lockstep::detail::Gauge& gauge) {
  Transaction rows(schema_, store().tables(), world_.loop.budget());
  double value = 0;
  const auto get_value = [&]() -> Outcome {
    value = gauge.value();
    return {};
  };
  const base::Result<Outcome> outcome = rows.run(get_value, false);
  if (!outcome) return base::fail(outcome.error());
  return outcome->index() == 0 ? std::optional(value) : std::nullopt;
}

base::Status Machine::call(Transaction& rows, const Command& command, std::string_view caller, std::string& answer) {
  Sessions sessions(schema_, rows, caller, header().now);
  std::optional<std::string> known = command.session == 0 ? std::nullopt : sessions.begin_write(command);
  if (!known && alarms().is_active(etcdserverpb::CORRUPT)) known = answer_of(status_of(node::ErrorId::corrupt));
  if (known) {
    answer = std::move(*known);
    return rows.status();
  }
  lockstep::Write at(notified_);
  describe(at, caller, command.stamp);
  if (base::Status ran = run_handler(rows, *schema_.find_method(command.name), command.payload, at, answer); !ran) return ran;
  // Writes that free space must still work. The refusal is not the session's answer, so a retry can succeed later.
  if (alarms().is_active(etcdserverpb::NOSPACE) && tables().growth(schema_.own_table_count()) > 0) {
    store().tables().roll_back();
    notified_.clear();
    answer = answer_of(status_of(node::ErrorId::no_space));
  } else if (command.session != 0 && answer.front() != kWaitAnswer) {
    sessions.end_write(command, answer);
  } else if (command.session != 0) {
    sessions.renew_if_needed(command.session);
  }
  return {};
}

base::Result<Machine::Trial> Machine::try_call(std::string_view command, std::string_view caller) {
  Transaction rows(schema_, store().tables(), world_.loop.budget());
  Command decoded = *decode(command);
  decoded.stamp.wall = world_.clock.wall_now();
  const bool renews = decoded.session != 0 && Sessions(schema_, rows, caller, header().now).needs_renewal(decoded.session);
  std::string answer;
  const base::Status called = call(rows, decoded, caller, answer);
  notified_.clear();
  if (!called) return base::fail(called.error());
  if (answer.front() == kWaitAnswer) return renews ? Trial{} : Trial{answer.substr(1)};
  return Trial{std::nullopt, tables().growth(schema_.own_table_count()) > 0};
}

// Each timer is atomic by itself. One whose handler fails is gone all the same, or it would hold up all later ones.
base::Status Machine::fire_timers(Transaction& rows, const Command& command) {
  for (std::uint64_t fired = 0; fired < command.number && !alarms().is_active(etcdserverpb::CORRUPT); ++fired) {
    const std::optional<Deadline> due = first_deadline(schema_, tables());
    if (!due || due->at > header().now) break;
    rows.remove(*due);
    commit(ChangeHistory::kNoMethod);
    const std::optional<TableId> table = tables().find(due->table);
    if (table == schema_.session_timeouts()) {
      const std::optional<std::uint64_t> expired = Sessions(schema_, rows, {}, header().now).on_timer(due->key);
      if (expired && listener_ != nullptr) listener_->on_session_changed(*expired);
    } else if (table && *table < schema_.own_table_count() && schema_.definition().tables[*table].on_timer) {
      lockstep::Write at(notified_);
      describe(at, {}, command.stamp);
      const base::Duration spent_before = world_.loop.budget().spent();
      const auto fire = [&]() -> Outcome {
        schema_.definition().tables[*table].on_timer(at, due->key);
        return {};
      };
      const base::Result<Outcome> outcome = rows.run(std::cref(fire), true);
      if (!outcome) return base::fail(outcome.error());
      if (const auto* const error = std::get_if<lockstep::Error>(&*outcome)) {
        notified_.clear();
        world_.observer.log(io::Level::error, "a timer's handler failed, and its changes were dropped",
                            {{"table", due->table}, {"error", error->message}});
      }
      warn_if_slow(due->table, spent_before);
    }
    commit(ChangeHistory::kNoMethod);
  }
  return {};
}

// --- applying ---------------------------------------------------------------------------------------

void Machine::commit(std::uint16_t method) {
  Header& header = store().header();
  ++header.write_count;
  store().tables().commit([&](TableId table, std::uint64_t hash) {
    header.changes = base::mix64(header.changes, hash);
    history_.add(applied().next(), method, table, hash);
  });
  for (const std::string& condition : notified_) {
    if (listener_ != nullptr) listener_->on_notified(condition);
  }
  notified_.clear();
}

base::Status Machine::execute(const Command& command, std::string_view caller, std::string& answer) {
  schema_.definition().field_order = members().level() >= node::Level::canonical_bytes ? FieldOrder::by_number : FieldOrder::unknown_last;
  Transaction rows(schema_, store().tables(), world_.loop.budget());
  Sessions sessions(schema_, rows, caller, header().now);
  std::uint16_t method = ChangeHistory::kNoMethod;
  if (command.kind != CommandKind::call) node::begin_ok(answer);
  switch (command.kind) {
    case CommandKind::call:
      method = static_cast<std::uint16_t>(*schema_.find_method(command.name));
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
      store().header().name = command.name;
      store().header().version = std::max(header().version, command.number);
      break;
  }
  if (!rows.status()) return rows.status();
  commit(method);
  if (command.session != 0 && answer.front() != kWaitAnswer && listener_ != nullptr) listener_->on_session_changed(command.session);
  return {};
}

// Returns the reason why this build cannot apply the command.
base::Status Machine::check(const std::optional<Command>& command) const {
  const std::string& name = schema_.definition().name;
  if (!command)
    return base::fail(base::Code::invalid, "the log holds a command that is not for " + name + "; run the program that wrote it");
  if (command->kind == CommandKind::set_version) return schema_.check_data("the cluster", command->name, command->number);
  if (command->kind != CommandKind::call) return {};
  const std::optional<std::size_t> method = schema_.find_method(command->name);
  if (method && schema_.definition().methods[*method].is_write) return {};
  return base::fail(base::Code::invalid, "the log holds a call of " + name + "/" + std::string(command->name) +
                                             ", for which this build has no write handler; run the build that wrote it, and declare "
                                             "new methods with since()");
}

bool Machine::is_applicable(std::string_view command) const {
  if (is_service_command(command)) return check(decode(command)).has_value();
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
  if (!node::apply_node_command(store(), kind, command.substr(1), response_header, response)) return check(std::nullopt);
  changes.log_members();
  if (kind == node::kAlarmCommand) changes.log_alarm(command.substr(1));
  return {};
}

base::Result<replica::Effect> Machine::apply(const replica::Command& command, std::string* response) {
  if (!std::exchange(has_history_, true)) history_.restart(applied());
  begin_command(command);
  unwanted_answer_.clear();
  std::string& answer = response != nullptr ? *response : unwanted_answer_;
  if (is_service_command(command.bytes)) {
    const std::optional<Command> decoded = decode(command.bytes);
    if (base::Status known = check(decoded); !known) return base::fail(known.error());
    store().header().advance(decoded->stamp.monotonic);
    if (base::Status executed = execute(*decoded, command.requester.user, answer); !executed) return base::fail(executed.error());
    store().write_header();
  } else if (base::Status executed = apply_for_node(command.bytes, &answer); !executed) {
    return base::fail(executed.error());
  }
  const replica::Effect effect = finish_command(answer.front() == 0 || answer.front() == kWaitAnswer);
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
