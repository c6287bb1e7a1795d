#include "core/service/state/calls.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <variant>

#include "core/node/parse.h"
#include "core/service/protocol.h"
#include "core/service/state/edits.h"
#include "core/service/state/sessions.h"
#include "lockstep/sessions.pb.h"

namespace service::inline lockstep_internal {

namespace {

// The answer that a retry gets. It is part of the replicated state, so it must be the same in all builds.
std::string_view stored_part(const Answer& answer, const EarlierRules* earlier) {
  return earlier == nullptr ? answer.encoded_without_quotation() : answer.encoded();
}

// A key does not remember such an answer, because a retry must succeed once the handler is enabled again, or the upgrade is finalized.
bool is_temporary(const EntryContext& entry) {
  const Answer& answer = entry.answer;
  if (!answer.is(Answer::Kind::error)) return false;
  if (entry.rows.has_met_new_table()) return true;
  return answer.is_error(handler_disabled()) || answer.is_error(request_refused()) || answer.is_error(request_crashed());
}

}  // namespace

// --- writes -------------------------------------------------------------------------------------------

base::Result<Growth> Calls::growth(const EarlierRules* earlier) {
  if (earlier == nullptr || earlier->has_precise_limits()) return measure_growth(state_.schema(), state_.tables());
  return state_.tables().growth(state_.schema().own_table_count()) > 0 ? Growth::rows : Growth::none;
}

base::Status Calls::call(EntryContext& entry) {
  const Command& command = entry.command;
  Answer& answer = entry.answer;
  Sessions sessions(state_.schema(), entry.rows, entry.caller, state_.header().now);
  IdempotencyKeys keys(state_, entry.rows);
  std::optional<Answer> known = command.session == 0 ? std::nullopt : sessions.begin_write(command);
  if (command.key) known = keys.begin_write(command, entry.caller);
  if (!known && command.key && is_void(command, state_.header().keys_erased_until)) known = Answer::error(command_too_old());
  if (!known && state_.is_retired(command.name)) known = Answer::error(method_retired(command.name));
  if (!known && state_.has_alarm(etcdserverpb::CORRUPT)) known = Answer::error(status_of(node::ErrorId::corrupt));
  if (known) {
    answer = std::move(*known);
    entry.is_known = true;
    return entry.rows.status();
  }
  const std::optional<std::size_t> method = state_.schema().find_write(command.name);
  if (!method) return entry.refuse(leader_lacks_method(command.name));
  if (base::Status ran = handlers_.run_method(entry, *method, command.payload); !ran) return ran;

  // Writes that free space must still work. The refusal is not the session's answer, so a retry can succeed later.
  const bool has_alarm = state_.has_alarm(etcdserverpb::NOSPACE);
  const bool asks_for_room = entry.place == RunPlace::before_log && room_for_;
  const node::Room room = asks_for_room ? room_for_(state_.tables().row_bytes()) : node::Room::enough;
  const base::Result<Growth> grown = has_alarm || room != node::Room::enough ? growth(entry.earlier) : Growth::none;
  if (!grown) return base::fail(grown.error());
  if ((has_alarm && *grown == Growth::rows) || !allows(room, *grown)) return refuse_for_room(entry);

  remember(entry, sessions, keys);
  const base::Result<bool> needs_reserve = room == node::Room::none ? has_costly_response(state_.schema(), state_.tables()) : false;
  if (!needs_reserve) return base::fail(needs_reserve.error());
  if (*needs_reserve) return refuse_for_room(entry);
  if (!entry.rows.exceeds_entry(answer.encoded().size())) return {};
  handlers_.roll_back();
  return entry.refuse(outcome_too_large(state_.limits().entry_bytes_max));
}

void Calls::remember(EntryContext& entry, Sessions& sessions, IdempotencyKeys& keys) {
  const Command& command = entry.command;
  const Answer& answer = entry.answer;
  if (answer.is(Answer::Kind::wait)) {
    if (command.session != 0) sessions.renew_if_needed(command.session);
  } else if (command.key) {
    if (!is_temporary(entry)) keys.end_write(command, entry.caller, stored_part(answer, entry.earlier));
  } else if (command.session != 0) {
    sessions.end_write(command, stored_part(answer, entry.earlier));
  }
}

base::Status Calls::refuse_for_room(EntryContext& entry) {
  if (entry.place == RunPlace::before_log) entry.reports.refused_bytes = std::max<std::size_t>(state_.pending().entry_bytes(), 1);
  handlers_.roll_back();
  return entry.refuse(status_of(node::ErrorId::no_space));
}

base::Result<Calls::Trial> Calls::try_call(std::string_view command, std::string_view caller, RowFetch& fetch) {
  Transaction rows = handlers_.begin(&fetch);
  if (state_.logs_outcomes()) rows.prepare_outcome(command.size(), state_.limits());
  Command decoded = *decode(command);
  decoded.stamp.wall = world_.clock.wall_now();
  const bool renews = decoded.session != 0 && Sessions(state_.schema(), rows, caller, state_.header().now).needs_renewal(decoded.session);
  Answer answer;
  EntryContext entry{.rows = rows, .earlier = state_.earlier(), .command = decoded, .caller = caller, .answer = answer};
  handlers_.take_lack_of_memory();
  const base::Status called = call(entry);
  handlers_.roll_back();

  if (!called) return base::fail(called.error());
  if (!rows.status()) return base::fail(rows.status().error());
  if (answer.is(Answer::Kind::wait)) return renews ? Trial{} : Trial{std::string(answer.payload())};
  // In a committed entry it would end every member.
  if (handlers_.take_lack_of_memory() && !state_.logs_outcomes()) return Trial{std::nullopt, std::move(answer)};
  return Trial{};
}

// --- sessions -----------------------------------------------------------------------------------------

void Calls::open_session(EntryContext& entry) {
  Sessions sessions(state_.schema(), entry.rows, entry.caller, state_.header().now);
  const std::optional<std::uint64_t> id = sessions.open(entry.command.session, std::chrono::milliseconds(entry.command.number));
  if (!id) {
    entry.answer =
        Answer::error(failure(rpc::StatusCode::resource_exhausted, "too many sessions are open; reuse sessions, and close them"));
    return;
  }
  lockstep::OpenSessionResponse response;
  response.set_id(session_text(*id));
  response.set_timeout_ms(entry.command.number);
  static_cast<void>(response.AppendToString(&entry.answer.begin_response()));
}

void Calls::close_session(EntryContext& entry) {
  Sessions(state_.schema(), entry.rows, entry.caller, state_.header().now).close(entry.command.session);
}

// --- edits --------------------------------------------------------------------------------------------

base::Status Calls::edit(EntryContext& entry) {
  const StoredSchema* const stored = state_.binding_schema();
  lockstep::EditRequest request;
  if (stored == nullptr || !node::parse(request, entry.command.payload)) return entry.refuse(status_of(node::ErrorId::not_capable));
  if (state_.has_alarm(etcdserverpb::CORRUPT)) return entry.refuse(status_of(node::ErrorId::corrupt));

  if (entry.earlier != nullptr) request.clear_kept_rows();

  const RunningHandler which{
      .kind = "write", .name = kEditHandler, .caller = entry.caller, .role = HandlerRole::method, .request = entry.command.payload};
  const auto change_rows = [&](lockstep::Write& /*at*/) {
    return apply_edit(state_.schema(), *stored, state_.tables(), entry.rows, request);
  };
  const base::Result<lockstep::detail::Outcome> outcome = handlers_.run(entry, which, change_rows, true);
  if (!outcome) return base::fail(outcome.error());
  if (const auto* const error = std::get_if<lockstep::Error>(&*outcome))
    return entry.refuse({static_cast<rpc::StatusCode>(error->code), error->message});
  if (std::holds_alternative<lockstep::Wait>(*outcome))
    return entry.refuse(failure(rpc::StatusCode::failed_precondition, "a unique index is being filled; try again later"));

  // No handler has run that could notify a Condition.
  entry.wakes_all = state_.definition().condition_count > 0;
  entry.log(lockstep::LogLevel::warn, "an operator has edited rows",
            {{"rows", std::int64_t{request.rows_size()}}, {"called-by", entry.caller}});
  return {};
}

}  // namespace service
