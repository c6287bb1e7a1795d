#include "core/service/state/scheduler.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/service/protocol.h"
#include "core/service/state/idempotency_keys.h"
#include "core/service/state/sessions.h"
#include "lockstep/outbox.h"

namespace service::inline lockstep_internal {

Scheduler::Scheduler(const io::World& world, State& state, HandlerRunner& handlers, CrashCounter& crashes)
    : world_(world),
      state_(state),
      handlers_(handlers),
      crashes_(crashes),
      earlier_(state, handlers, crashes),
      costs_(state.schema().table_names().size(), io::kTurnShare) {}

// --- what may run -------------------------------------------------------------------------------------

bool Scheduler::still_waits(const Deadline& parked, bool may_grow, const EntryContext* entry) const {
  const std::string& reason = parked.reason;
  const bool knows_drops = state_.earlier() == nullptr;
  if (knows_drops && state_.is_dropped(parked.table)) return false;  // a tick discards it
  if (reason == kParkedWhileHeld) return holds_timers();
  if (reason == kParkedWhileFull) return !may_grow;
  if (reason == kParkedForDisk) return true;
  if (reason == kParkedWhileDisabled) return crashes_.is_disabled(parked.table, HandlerRole::uncalled, entry);
  if (reason == kParkedWhileQueued) return pending_hook()->parked != parked;
  if (is_failure(reason)) {
    const bool blocks_version = parked.owner == WorkOwner::fill || (parked.owner == WorkOwner::hook && reason == kParkedAfterCrash);
    return !blocks_version || !crashes_.crashes_of(parked.table, HandlerRole::uncalled, entry).crashes.empty();
  }

  const std::string fill_state = reason + ".state";
  if (knows_drops && state_.is_dropped(fill_state)) return false;
  const std::optional<TableId> table = state_.tables().find(fill_state);
  return table && !state_.tables().contains(*table, lockstep::detail::kFillCompleteRow);
}

// A hook has a command of its own, at which a member without that hook stops.
std::optional<Deadline> Scheduler::next(bool may_grow, const Deadline* after, const EntryContext* entry) const {
  if (state_.has_alarm(etcdserverpb::CORRUPT)) return std::nullopt;
  const auto waits = [&](const Deadline& parked) { return parked.owner == WorkOwner::hook || still_waits(parked, may_grow, entry); };
  return first_deadline(state_.schema(), state_.tables(), std::cref(waits), after);
}

std::optional<Deadline> Scheduler::first_parked_for_disk() const {
  for (Deadline& first : first_parked(state_.schema(), state_.tables())) {
    if (first.reason == kParkedForDisk && !state_.is_dropped(first.table)) return std::move(first);
  }
  return std::nullopt;
}

base::Duration Scheduler::cost(std::string_view table) const {
  const std::optional<TableId> id = state_.tables().find(table);
  return id && *id < costs_.size() ? costs_[*id] : base::Duration();  // this build has no handler for the others
}

std::optional<FailedWork> Scheduler::pending_hook() const {
  for (FailedWork& one : failed()) {
    if (one.is_pending_hook()) return std::move(one);
  }
  return std::nullopt;
}

// --- one piece of work --------------------------------------------------------------------------------

// Runs the handler. Returns an empty string if it has succeeded. Otherwise it returns the reason, and the transaction has no changes.
base::Result<std::string> Scheduler::attempt(EntryContext& entry, const Work& work, std::optional<std::size_t> allowed_bytes,
                                             std::string* error) {
  const base::Result<lockstep::detail::Outcome> outcome = handlers_.run_work(entry, work);
  if (!outcome) return base::fail(outcome.error());
  if (const auto* const wait = std::get_if<lockstep::Wait>(&*outcome)) return wait->condition;
  if (const auto* const failure = std::get_if<lockstep::Error>(&*outcome)) {
    if (error != nullptr) *error = failure->message;
    return std::string(entry.has_step_crashed() ? kParkedAfterCrash : kParkedAfterError);
  }
  if (!allowed_bytes || (entry.earlier != nullptr && !entry.earlier->has_precise_limits())) return std::string();

  const TableId own_count = state_.schema().own_table_count();
  const base::Result<std::size_t> added = state_.tables().added_bytes([own_count](TableId table) { return table < own_count; });
  if (!added) return base::fail(added.error());
  if (*added <= *allowed_bytes) return std::string();
  handlers_.roll_back();
  return std::string(kParkedWhileFull);
}

void Scheduler::park(EntryContext& entry, const Work& work, const Deadline& place) {
  ASSERT(!place.reason.empty());
  if (entry.earlier != nullptr) return earlier_.put_aside(entry, work, place);

  if (work.kind == WorkKind::timer) entry.rows.park(place);
  else entry.rows.put(state_.schema().parked(), key_of(place), work.response);
  if (!is_failure(place.reason)) return;

  // A crash is counted already, or will be at the end of the entry.
  if (place.reason == kParkedAfterError) crashes_.count_error(entry, place.table, id_of(place));
  entry.log(lockstep::LogLevel::warn, "parked a handler's work, because it has failed; see `lockstep crashes list`",
            {{"handler", work.handler}, {"id", std::to_string(id_of(place))}});
}

// --- timers and tasks ---------------------------------------------------------------------------------

// Requires: the timer's removal is committed.
base::Status Scheduler::fire(EntryContext& entry, Deadline timer) {
  const Work work{.kind = WorkKind::timer, .handler = timer.table, .key = timer.key, .id = id_of(timer)};
  if (!state_.schema().has_handler(WorkKind::timer, timer.table)) {
    // That fails like any other handler, so most such timers wait for a build that has it.
    const bool is_disabled = entry.earlier == nullptr && crashes_.is_disabled(timer.table, HandlerRole::uncalled, &entry);
    timer.reason = is_disabled ? kParkedWhileDisabled : kParkedAfterError;
  } else if (holds_timers() && timer.owner != WorkOwner::fill) {
    timer.reason = kParkedWhileHeld;
  } else if (entry.command.payload == kTickThatParks) {
    timer.reason = kParkedForDisk;
  } else {
    // Its own row has made that much space.
    const bool is_full = !entry.command.may_grow();
    base::Result<std::string> reason = attempt(entry, work, is_full ? std::optional(timer.key.size() + sizeof timer.at) : std::nullopt);
    if (!reason) return base::fail(reason.error());
    timer.reason = std::move(*reason);
  }
  if (!timer.reason.empty()) park(entry, work, timer);
  return {};
}

// A timer should have nearly a whole entry for its changes. And only the first timer of a tick can get a pause announced.
bool Scheduler::must_end_tick(const Deadline& next) const {
  return state_.pending().entry_bytes() >= state_.limits().tick_bytes_max ||
         handlers_.slow_handlers().pause_for(next.table) > base::Duration();
}

void Scheduler::unpark_for_disk(EntryContext& entry) {
  for (std::uint64_t count = 0; count < entry.command.number; ++count) {
    const std::optional<Deadline> parked = first_parked_for_disk();
    if (!parked) return;
    entry.rows.set_timer(*state_.tables().find(parked->table), parked->key, parked->at);
    handlers_.commit(entry);
  }
}

// Each timer is atomic by itself.
base::Status Scheduler::tick(EntryContext& entry) {
  if (entry.command.payload == kTickThatUnparks) {
    unpark_for_disk(entry);
    return {};
  }
  const Schema& schema = state_.schema();
  const lockstep::Time now = state_.header().now;
  const bool may_cut = entry.place == RunPlace::before_log;
  const base::Instant began = may_cut ? world_.clock.moment() : base::Instant();
  for (entry.step = 0; entry.step < entry.command.number; ++entry.step) {
    const std::optional<Deadline> due = next(entry.command.may_grow(), nullptr, &entry);
    if (!due || due->at > now) break;
    entry.is_cut_short = may_cut && entry.step > 0 && (must_end_tick(*due) || world_.clock.moment() - began >= io::kTurnMax);
    if (entry.is_cut_short) break;
    const base::Duration spent_before = world_.loop.budget().spent();
    entry.rows.remove(*due);
    handlers_.commit(entry);

    const std::optional<TableId> table = state_.tables().find(due->table);
    if (table == schema.session_timeouts()) {
      Sessions(schema, entry.rows, {}, now).on_timer(due->key);
    } else if (table == schema.key_timer()) {
      IdempotencyKeys(state_, entry.rows).on_timer();
    } else if (!state_.is_dropped(due->table)) {  // a drop discards its table's work
      if (base::Status fired = fire(entry, *due); !fired) return fired;
    }
    if (!entry.rows.status()) return entry.rows.status();
    handlers_.commit(entry);
    // The estimate rises at once, and halves with each cheaper timer.
    if (table && *table < costs_.size()) costs_[*table] = std::max(world_.loop.budget().spent() - spent_before, costs_[*table] / 2);
  }
  return {};
}

// --- hooks and results --------------------------------------------------------------------------------

base::Status Scheduler::start_hook(EntryContext& entry, std::string_view name) {
  const Work work{.kind = WorkKind::hook, .handler = std::string(name), .id = hook_id(name)};
  const bool must_queue = (entry.earlier == nullptr || entry.earlier->keeps_work()) && pending_hook();
  const base::Result<std::string> reason = must_queue ? std::string(kParkedWhileQueued) : attempt(entry, work, std::nullopt);
  if (!reason) return base::fail(reason.error());
  if (!reason->empty()) park(entry, work, {{}, work.handler, lockstep::detail::encode(state_.header().write_count), *reason});
  return {};
}

// Only the first result of a request counts.
base::Status Scheduler::take_result(EntryContext& entry) {
  const std::string name(entry.command.name);
  if (state_.has_alarm(etcdserverpb::CORRUPT)) return entry.refuse(status_of(node::ErrorId::corrupt));
  if (state_.is_dropped(name)) return {};
  const TableId table = find_outbox(state_.definition(), name)->table;
  const OutboxResult result = *decode_result(entry.command);
  if (find_parked(state_.schema(), state_.tables(), {{}, name, result.row})) return {};
  const std::optional<std::string_view> value = entry.rows.get(table, result.row);
  const std::optional<lockstep::detail::OutboxRow> request = value ? lockstep::detail::decode_outbox_row(*value) : std::nullopt;
  if (!request) return {};

  entry.rows.erase(table, result.row);
  const Work work{WorkKind::result, name, request->key, request->request, std::string(result.response), id_of({{}, name, result.row})};
  const base::Result<std::string> reason = attempt(entry, work, result.may_grow ? std::nullopt : std::optional<std::size_t>(0));
  if (!reason) return base::fail(reason.error());
  if (is_failure(*reason)) park(entry, work, {{}, name, result.row, *reason});
  else if (*reason == kParkedWhileFull) return entry.refuse(status_of(node::ErrorId::no_space));
  else if (!reason->empty()) entry.answer = Answer::wait();  // the leader proposes the result again
  return {};
}

// --- the operator's commands --------------------------------------------------------------------------

std::string retry_command(const FailedWork& work, std::uint64_t build) {
  return encode({CommandKind::retry_work, build, work.id, work.handler});
}

std::optional<FailedWork> Scheduler::find_failed(std::uint64_t id) const {
  for (FailedWork& one : failed()) {
    if (one.id == id) return std::move(one);
  }
  return std::nullopt;
}

base::Status Scheduler::retry(EntryContext& entry) {
  std::optional<Deadline> place = find_failed(entry.command.number).value_or(FailedWork()).parked;
  if (!place) return earlier_.retry_work(entry);
  if (place->table != entry.command.name) return entry.refuse(no_such_work());
  if (state_.has_alarm(etcdserverpb::CORRUPT)) return entry.refuse(status_of(node::ErrorId::corrupt));
  if (state_.is_dropped(place->table)) return entry.refuse(no_such_handler());
  const bool is_pending_hook = place->owner == WorkOwner::hook && place->reason != kParkedAfterError;
  if (is_pending_hook && pending_hook()->parked != place) return entry.refuse(earlier_hook_first());

  Work work{state_.schema().kind_of_work(place->table), place->table, place->key};
  work.id = work.kind == WorkKind::hook ? hook_id(place->table) : id_of(*place);
  if (work.kind == WorkKind::result) {
    work.response = entry.rows.get(state_.schema().parked(), key_of(*place)).value_or("");
    const std::string_view row = entry.rows.get(*state_.tables().find(place->table), place->key).value_or("");
    if (!entry.rows.status()) return entry.rows.status();
    work.request = lockstep::detail::decode_outbox_row(row)->request;
  }

  // Unless the handler succeeds, these changes are dropped with its own. So retrying all that has thrown enables the handler again.
  entry.rows.remove(*place);
  state_.crash_tables().forget_crash(entry.rows, place->table, id_of(*place));
  // The leader itself retries a hook that only waits, and must not forget its crash.
  if (work.kind == WorkKind::hook && is_failure(place->reason)) state_.crash_tables().forget_crash(entry.rows, place->table, work.id);
  std::string error;
  const base::Result<std::string> reason = attempt(entry, work, std::nullopt, &error);
  if (!reason) return base::fail(reason.error());
  if (reason->empty()) return {};
  if (!is_failure(*reason)) return entry.refuse(work_must_wait());

  entry.rows.unpark(*place);
  place->reason = *reason;
  park(entry, work, *place);
  return entry.refuse(failed_again(error));
}

void Scheduler::discard(EntryContext& entry) {
  const std::optional<Deadline> place = find_failed(entry.command.number).value_or(FailedWork()).parked;
  if (!place) return earlier_.discard_work(entry);
  entry.rows.remove(*place);
  entry.log(lockstep::LogLevel::warn, "an operator has discarded failed work",
            {{"handler", place->table}, {"id", std::to_string(id_of(*place))}});
}

void Scheduler::release(const Command& command) {
  Header& header = state_.changed_header();
  if (command.kind == CommandKind::release) header.is_held = false;
  header.holds_only_outboxes = header.is_held;
}

}  // namespace service
