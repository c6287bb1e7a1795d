// The part of the machine (machine.h) that runs the handlers of calls and gauges.
#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/log_text.h"
#include "core/base/overloaded.h"
#include "core/node/answer.h"
#include "core/service/protocol.h"
#include "core/service/state/machine.h"
#include "core/service/state/sessions.h"
#include "io/work_list.h"
#include "lockstep/cursor.h"
#include "lockstep/outbox.h"

namespace service::inline lockstep_internal {

using lockstep::detail::Outcome;

namespace {

// What a disabled handler does.
Outcome refuse_call() { return lockstep::Error{lockstep::Code::failed_precondition, handler_disabled().message}; }

}  // namespace

void Machine::describe(lockstep::Write& at, std::string_view caller, const Stamp& stamp) {
  at.caller = caller;
  at.version = static_cast<std::uint32_t>(header().version);
  at.now = header().now;
  at.index = header().write_count + 1;
  at.wall_time += base::Duration(stamp.wall.nanoseconds);
  drop_effects();
  effects_.is_reported = is_entry_reported_;
  // A restored cluster may fire timers before it has its new lineage, so the leader's clock counts too.
  effects_.origin = base::mix64(members().lineage().id(), static_cast<std::uint64_t>(stamp.wall.nanoseconds));
}

void Machine::drop_effects() {
  effects_.notified.clear();
  effects_.lines.clear();
  effects_.samples.clear();
  effects_.request_count = 0;
}

// A handler cannot be interrupted, so only its author can keep it short.
void Machine::warn_if_slow(std::string_view handler, base::Duration spent_before) {
  const base::Duration cost = world_.loop.budget().spent() - spent_before;
  if (cost <= io::kTurnMax || (warned_at_ && world_.clock.now() < *warned_at_ + std::chrono::seconds(10))) return;
  warned_at_ = world_.clock.now();
  world_.observer.log(io::Level::warn, "a handler used so many rows that it delayed all other requests; split its work into several calls",
                      {{"handler", handler}, {"estimated-time", base::duration_text(cost)}});
}

// --- calls ------------------------------------------------------------------------------------------

base::Status Machine::run_method(Transaction& rows, std::size_t method, std::string_view request, lockstep::Write& at,
                                 std::string& answer) {
  const Method& handler = schema_.definition().methods[method];
  google::protobuf::Message& message = *requests_[method];
  const base::Duration spent_before = world_.loop.budget().spent();
  world_.loop.budget().pay(io::Work::kilobyte, request.size() / 1024);
  node::begin_ok(answer);
  const auto parse_and_run = [&]() -> Outcome {
    if (!lockstep::detail::parse_message(request, message)) {
      return lockstep::Error{lockstep::Code::invalid_argument, malformed(*message.GetDescriptor()).message};
    }
    return handler.cursor ? run_cursor(handler, at, message, answer) : handler.handler(at, message, answer);
  };
  // Only the member that has the call needs its read set.
  const bool tracks_reads = (handler.may_wait || handler.is_stream) && &answer != &unwanted_answer_;
  reads_.clear();
  const std::string_view kind = !handler.is_write ? "read" : applying_command_ != nullptr ? "write" : "trial";
  const bool sees_caller = handler.is_write || handler.sees_caller;
  const auto run = [&] {
    return run_watched({.kind = kind,
                        .name = handler.name,
                        .caller = at.caller,
                        .role = HandlerRole::method,
                        .request = request,
                        .sees_caller = sees_caller},
                       std::cref(parse_and_run), refuse_call);
  };
  const base::Result<Outcome> outcome = rows.run(std::cref(run), at, handler.is_write, tracks_reads ? &reads_ : nullptr);
  if (!outcome) return base::fail(outcome.error());
  const auto on_wait = [&](const lockstep::Wait& wait) {
    if (!wait.condition.empty()) {
      reads_.clear();
      reads_.add_condition(wait.condition);
    }
    answer = kWaitAnswer + reads_.encode();
  };
  std::visit(base::Overloaded{[](std::monostate /*success*/) {},
                              [&](const lockstep::Error& error) { answer = static_cast<char>(error.code) + error.message; }, on_wait,
                              [&](lockstep::Skip /*skip*/) { answer = kSkipAnswer; }, [&](lockstep::End /*end*/) { answer = kEndAnswer; }},
             *outcome);
  if (outcome->index() != 0) drop_effects();
  world_.loop.budget().pay(io::Work::kilobyte, answer.size() / 1024);
  warn_if_slow(handler.name, spent_before);
  return {};
}

base::Result<std::string> Machine::read(std::size_t method, std::string& request, std::string_view caller) {
  Transaction rows = begin();
  lockstep::Write at(effects_);
  describe(at, caller, {});
  effects_.is_reported = true;
  std::string answer;
  if (base::Status ran = run_method(rows, method, request, at, answer); !ran) return base::fail(ran.error());
  reports_.report(effects_);
  drop_effects();
  const bool has_moved = schema_.definition().methods[method].cursor && (answer.front() == 0 || answer.front() == kSkipAnswer);
  if (has_moved) request = lockstep::detail::encode(*requests_[method], lockstep::detail::FieldOrder::unknown_last);
  return answer;
}

base::Result<Outcome> Machine::inspect(const RunningHandler& which, const std::function<void(const lockstep::Read&)>& reader) {
  Transaction rows = begin();
  lockstep::Write at(effects_);
  describe(at, {}, {});
  const auto read = [&]() -> Outcome {
    reader(at);
    return {};
  };
  return rows.run([&] { return run_watched(which, read, refuse_call); }, at, false);
}

base::Result<std::optional<double>> Machine::measure(const lockstep::detail::Gauge& gauge) {
  if (!may_run_outside_log(gauge.name, HandlerRole::gauge)) return std::nullopt;
  double value = 0;
  const base::Result<Outcome> outcome = inspect({.kind = "gauge", .name = gauge.name, .role = HandlerRole::gauge},
                                                [&](const lockstep::Read& /*at*/) { value = gauge.value(); });
  if (!outcome) return base::fail(outcome.error());
  return outcome->index() == 0 ? std::optional(value) : std::nullopt;
}

base::Result<Growth> Machine::growth() {
  if (has_precise_limits()) return measure_growth(schema_, store().tables());
  return tables().growth(schema_.own_table_count()) > 0 ? Growth::rows : Growth::none;
}

base::Status Machine::call(Transaction& rows, const Command& command, std::string_view caller, std::string& answer) {
  Sessions sessions(schema_, rows, caller, header().now);
  IdempotencyKeys keys(schema_, store().key_index(), rows, header().now);
  std::optional<std::string> known = command.session == 0 ? std::nullopt : sessions.begin_write(command);
  if (command.key) known = keys.begin_write(command, caller);
  if (!known && is_retired(command.name)) known = answer_of(method_retired(command.name));
  if (!known && alarms().is_active(etcdserverpb::CORRUPT)) known = answer_of(status_of(node::ErrorId::corrupt));
  if (known) {
    answer = std::move(*known);
    return rows.status();
  }
  lockstep::Write at(effects_);
  describe(at, caller, command.stamp);
  if (base::Status ran = run_method(rows, *schema_.find_method(command.name), command.payload, at, answer); !ran) return ran;
  // Writes that free space must still work. The refusal is not the session's answer, so a retry can succeed later.
  const base::Result<Growth> grown = alarms().is_active(etcdserverpb::NOSPACE) ? growth() : Growth::none;
  if (!grown) return base::fail(grown.error());
  if (*grown == Growth::rows) {
    store().tables().roll_back();
    drop_effects();
    answer = answer_of(status_of(node::ErrorId::no_space));
  } else if (command.key && answer.front() != kWaitAnswer) {
    keys.end_write(command, caller, answer);
  } else if (command.session != 0 && answer.front() != kWaitAnswer) {
    sessions.end_write(command, answer);
  } else if (command.session != 0) {
    sessions.renew_if_needed(command.session);
  }
  return {};
}

base::Result<Machine::Trial> Machine::try_call(std::string_view command, std::string_view caller, bool measures_growth) {
  Transaction rows = begin();
  Command decoded = *decode(command);
  decoded.stamp.wall = world_.clock.wall_now();
  const bool renews = decoded.session != 0 && Sessions(schema_, rows, caller, header().now).needs_renewal(decoded.session);
  std::string answer;
  lacked_memory_ = false;
  const base::Status called = call(rows, decoded, caller, answer);
  drop_effects();
  if (!called) return base::fail(called.error());
  if (answer.front() == kWaitAnswer) return renews ? Trial{} : Trial{answer.substr(1)};
  if (lacked_memory_) return Trial{std::nullopt, Growth::none, std::move(answer)};  // in the log it would end every member

  const base::Result<Growth> grown = measures_growth ? growth() : Growth::none;
  if (!grown) return base::fail(grown.error());
  // A write that frees space must work with a key too, so a key may use the quota's reserve.
  const bool adds_key = measures_growth && tables().size(schema_.keys()) > store().key_index().size();
  return Trial{std::nullopt, adds_key ? std::max(*grown, Growth::task_and_rows) : *grown};
}

}  // namespace service
