#include "core/service/state/earlier/earlier_work.h"

#include <chrono>
#include <optional>
#include <string>
#include <variant>

#include "core/base/assert.h"
#include "core/service/protocol.h"

namespace service::inline lockstep_internal {

namespace {

// Before 0.5.0, the timers and tasks of a disabled handler are set again, this much later.
constexpr lockstep::Duration kDisabledTimerDelay = std::chrono::seconds(10);
// So are those that read an index that is being filled.
constexpr lockstep::Duration kWaitingTimerDelay = std::chrono::milliseconds(100);

}  // namespace

void EarlierWork::put_aside(EntryContext& entry, const Work& work, const Deadline& place) {
  ASSERT(entry.earlier != nullptr);
  const Header& header = state_.header();
  if (is_failure(place.reason) || work.kind == WorkKind::hook) {
    if (work.kind == WorkKind::result) entry.rows.erase(*state_.tables().find(place.table), place.key);
    if (owner_named(work.handler) != WorkOwner::fill) keep_failed(entry, work, cause_of(place.reason), header.write_count + 1);
  } else if (entry.earlier->keeps_work() || header.is_held) {
    entry.rows.park(place);
  } else {
    const lockstep::Duration delay = place.reason.starts_with('$') ? kWaitingTimerDelay : kDisabledTimerDelay;
    entry.rows.set_timer(*state_.tables().find(place.table), place.key, header.now + delay);
  }
}

void EarlierWork::keep_failed(EntryContext& entry, const Work& work, FailureCause cause, std::uint64_t id) {
  if (entry.earlier != nullptr && !entry.earlier->keeps_work()) {
    if (cause != FailureCause::wait) return;
    return entry.log(lockstep::LogLevel::error,
                     "a version's handler used an index that is being filled, and its changes were dropped; start a task instead",
                     {{"handler", work.handler}});
  }
  if (list().add(entry.rows, id, work, cause)) {
    return entry.log(lockstep::LogLevel::warn, "kept a handler's work in the list of failed work; see `lockstep crashes list`",
                     {{"handler", work.handler}, {"id", std::to_string(id)}});
  }
  const std::string key = work.kind == WorkKind::timer ? state_.schema().timer_key_text(work.handler, work.key) : work.key;
  entry.log(lockstep::LogLevel::error, "the list of failed work is full, or this work is too large for it, so it is lost",
            {{"handler", work.handler}, {"key", key}});
}

// Work that fails again keeps its ID, and so hooks keep their order.
base::Status EarlierWork::retry_work(EntryContext& entry) {
  const std::optional<FailedWork> failed = list().find(entry.command.number);
  if (!failed || failed->handler != entry.command.name) return entry.refuse(no_such_work());
  if (state_.has_alarm(etcdserverpb::CORRUPT)) return entry.refuse(status_of(node::ErrorId::corrupt));
  if (failed->is_pending_hook() && list().first_pending_hook()->id != failed->id) return entry.refuse(earlier_hook_first());
  if (!state_.schema().has_handler(failed->kind, failed->handler)) return entry.refuse(no_such_handler());
  Work work = list().inputs_of(entry.rows, *failed);
  if (!entry.rows.status()) return entry.rows.status();
  work.id = failed->id;
  if (entry.place == RunPlace::before_log && failed->cause != FailureCause::wait)
    state_.crash_tables().forget_crash(entry.rows, work.handler, work.id);

  const base::Result<lockstep::detail::Outcome> outcome = handlers_.run_work(entry, work);
  if (!outcome) return base::fail(outcome.error());
  std::optional<FailureCause> cause;
  if (const auto* const error = std::get_if<lockstep::Error>(&*outcome)) {
    entry.answer = Answer::error(failed_again(error->message));
    cause = entry.has_step_crashed() ? FailureCause::crash : FailureCause::error;
  } else if (std::holds_alternative<lockstep::Wait>(*outcome)) {
    entry.answer = Answer::error(work_must_wait());
    if (!failed->is_pending_hook() || crashes_.is_disabled(failed->handler, HandlerRole::uncalled, &entry)) return {};
    cause = FailureCause::wait;
  }
  if (list().find(failed->id)) list().erase(entry.rows, *failed);  // unless the timer has set itself again
  if (cause) keep_failed(entry, work, *cause, failed->id);
  return {};
}

void EarlierWork::discard_work(EntryContext& entry) {
  const std::uint64_t id = entry.command.number;
  if (id == 0) return list().forget_lost(entry.rows);
  const std::optional<FailedWork> failed = list().find(id);
  if (!failed) {
    entry.answer = Answer::error(no_such_work());
    return;
  }
  list().erase(entry.rows, *failed);
  entry.log(lockstep::LogLevel::warn, "an operator has discarded failed work", {{"handler", failed->handler}, {"id", std::to_string(id)}});
}

// The fill's own rows say how far it has come.
void EarlierWork::resume_fill(EntryContext& entry) {
  const TableKeys& tables = state_.tables();
  for (const Fill& fill : state_.incomplete_fills()) {
    if (tables.name(fill.task) == entry.command.name && tables.size(fill.task) == 0)
      entry.rows.set_timer(fill.task, {}, state_.header().now);
  }
}

// No cluster skips an entry by the rules of 0.3.0, so such rows come from a backup, which 0.5.0 has restored at the first level.
bool EarlierWork::has_restored_skips(const EarlierRules* before) const {
  if (before == nullptr || before->skips_crashes() || state_.crash_tables().skipped_count() == 0) return false;
  return state_.earlier() == nullptr || state_.earlier()->keeps_work();
}

}  // namespace service
