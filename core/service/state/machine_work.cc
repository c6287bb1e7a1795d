// The part of the machine (machine.h) that runs the handlers that no client has called: hooks, timers, tasks and the results of outboxes.
#include <algorithm>
#include <functional>
#include <utility>

#include "core/base/utf8.h"
#include "core/node/cluster/founding.h"
#include "core/node/level_list.h"
#include "core/service/protocol.h"
#include "core/service/state/machine.h"
#include "core/service/state/sessions.h"
#include "lockstep/outbox.h"

namespace service::inline lockstep_internal {

using lockstep::detail::Outcome;

namespace {

Outcome wait_until_enabled() { return lockstep::Wait{std::string(kParkedWhileDisabled)}; }

}  // namespace

bool Machine::keeps_work() const { return members().level() >= node::Level::kept_work; }

bool Machine::is_founded() const { return node::is_founded(members()); }

bool Machine::is_version_frozen() const { return alarms().is_active(etcdserverpb::CORRUPT); }

bool Machine::has_work_handler(std::string_view name) const {
  const lockstep::detail::Definition& definition = schema_.definition();
  const auto has_its_timers = [name](const lockstep::detail::TableDefinition& table) { return table.name == name && table.on_timer; };
  return find_hook(definition, name) != nullptr || find_outbox(definition, name) != nullptr ||
         std::any_of(definition.tables.begin(), definition.tables.end(), has_its_timers);
}

std::string Machine::timer_key_text(std::string_view handler, std::string_view key) const {
  for (const lockstep::detail::TableDefinition& table : schema_.definition().tables) {
    if (table.name == handler && table.on_timer && table.key_text != nullptr) return base::to_valid_utf8(table.key_text(key));
  }
  return {};
}

base::Result<Outcome> Machine::run_work(Transaction& rows, const Stamp& stamp, const Work& work) {
  const lockstep::detail::Definition& definition = schema_.definition();
  const auto* const timers = work.kind == WorkKind::timer ? &definition.tables[*tables().find(work.handler)] : nullptr;
  RunningHandler which{.kind = work.kind == WorkKind::hook ? "version" : "result", .name = work.handler};
  if (timers != nullptr)
    which = {.kind = timers->has_tasks ? "task" : "timer", .name = work.handler, .key = work.key, .key_text = timers->key_text};

  lockstep::Write at(effects_);
  describe(at, {}, stamp);
  const base::Duration spent_before = world_.loop.budget().spent();
  const auto run = [&]() -> Outcome {
    if (timers != nullptr) timers->on_timer(at, work.key);
    else if (work.kind == WorkKind::hook) find_hook(definition, work.handler)->run(at);
    else find_outbox(definition, work.handler)->on_result(at, work.request, work.response);
    return {};
  };
  const auto watched_run = [&] { return run_watched(which, std::cref(run), wait_until_enabled); };
  base::Result<Outcome> outcome = rows.run(std::cref(watched_run), at, true);
  if (!outcome) return outcome;

  if (outcome->index() != 0) drop_effects();
  const auto* const error = std::get_if<lockstep::Error>(&*outcome);
  if (work_observer_ != nullptr) work_observer_->on_work(which, error != nullptr ? &error->message : nullptr);
  if (error != nullptr) {
    const std::string whose = work.kind == WorkKind::result ? "an outbox's result" : "a " + std::string(which.kind) + "'s";
    world_.observer.log(io::Level::error, whose + " handler failed, and its changes were dropped",
                        {{"table", which.name}, {"error", error->message}});
  }
  warn_if_slow(which.name, spent_before);
  return outcome;
}

base::Result<bool> Machine::drop_if_growing(std::size_t allowed_bytes) {
  const base::Result<std::size_t> added = store().tables().added_bytes([this](TableId one) { return one < schema_.own_table_count(); });
  if (!added) return base::fail(added.error());
  if (*added <= allowed_bytes) return false;

  store().tables().roll_back();
  drop_effects();
  return true;
}

// --- failed work --------------------------------------------------------------------------------------

// Has no effect if the outcome is a success.
void Machine::keep_failed(Transaction& rows, const Work& work, const Outcome& outcome, std::uint64_t id) {
  if (outcome.index() == 0 || !keeps_work()) return;
  FailureCause cause = std::holds_alternative<lockstep::Wait>(outcome) ? FailureCause::wait : FailureCause::error;
  if (skipped_steps_.contains(step_)) cause = FailureCause::crash;

  if (work_tables().add(rows, id, work, cause)) {
    return world_.observer.log(io::Level::warn, "kept a handler's work in the list of failed work; see `lockstep crashes list`",
                               {{"handler", work.handler}, {"id", std::to_string(id)}});
  }
  world_.observer.log(
      io::Level::error, "the list of failed work is full, or this work is too large for it, so it is lost",
      {{"handler", work.handler}, {"key", work.kind == WorkKind::timer ? timer_key_text(work.handler, work.key) : work.key}});
}

// Work that fails again keeps its ID, and so hooks keep their order.
base::Status Machine::retry_work(Transaction& rows, const Command& command, std::string& answer) {
  const auto refuse = [&answer](std::string why) {
    answer = std::move(why);
    return base::Status();
  };
  const std::optional<FailedWork> failed = work_tables().find(command.number);
  if (!failed || failed->handler != command.name) return refuse(answer_of(no_such_work()));
  if (alarms().is_active(etcdserverpb::CORRUPT)) return refuse(answer_of(status_of(node::ErrorId::corrupt)));
  if (failed->is_pending_hook() && work_tables().first_pending_hook()->id != failed->id) {
    return refuse(answer_of(failure(rpc::StatusCode::failed_precondition, "an earlier hook must run first")));
  }
  if ((failed->kind == WorkKind::result) != (find_outbox(schema_.definition(), failed->handler) != nullptr)) {
    return refuse(
        answer_of(failure(rpc::StatusCode::failed_precondition, "that name now belongs to another kind of handler; discard the work")));
  }
  const Work work = work_tables().inputs_of(rows, *failed);
  if (!rows.status()) return rows.status();

  const base::Result<Outcome> outcome = run_work(rows, command.stamp, work);
  if (!outcome) return base::fail(outcome.error());
  if (const auto* const error = std::get_if<lockstep::Error>(&*outcome)) {
    answer = answer_of(failure(rpc::StatusCode::aborted, "the handler has failed again: " + error->message));
  } else if (outcome->index() != 0) {
    answer = answer_of(failure(rpc::StatusCode::failed_precondition, "the handler is disabled, or needs an index that is not complete"));
    const bool keeps_cause = !failed->is_pending_hook() || is_disabled_now(failed->handler, HandlerRole::uncalled);
    if (keeps_cause) return {};
  }
  if (work_tables().find(failed->id)) work_tables().erase(rows, *failed);  // unless the timer has set itself again
  keep_failed(rows, work, *outcome, failed->id);
  return {};
}

void Machine::discard_work(Transaction& rows, std::uint64_t id, std::string& answer) {
  if (id == 0) return work_tables().forget_lost(rows);
  const std::optional<FailedWork> failed = work_tables().find(id);
  if (!failed) {
    answer = answer_of(no_such_work());
    return;
  }
  work_tables().erase(rows, *failed);
  world_.observer.log(io::Level::warn, "an operator has discarded failed work", {{"handler", failed->handler}, {"id", std::to_string(id)}});
}

// The index's own rows say how far it is filled.
void Machine::resume_fill(Transaction& rows, std::string_view task) {
  for (const lockstep::detail::IndexDefinition* const index : work_tables().incomplete_indexes()) {
    if (tables().name(index->fill) == task && tables().size(index->fill) == 0) rows.set_timer(index->fill, {}, header().now);
  }
}

// --- timers and tasks ---------------------------------------------------------------------------------

bool Machine::still_waits(const Deadline& parked, bool may_grow) const {
  if (parked.reason == kParkedWhileHeld) return holds_work();
  if (parked.reason == kParkedWhileFull) return !may_grow;
  if (parked.reason == kParkedWhileDisabled) return is_disabled_now(parked.table, HandlerRole::uncalled);
  const std::optional<TableId> state = tables().find(parked.reason + ".state");
  return state && !tables().contains(*state, lockstep::detail::kIndexCompleteRow);
}

std::optional<Deadline> Machine::next_timer(bool may_grow, const Deadline* after) const {
  if (alarms().is_active(etcdserverpb::CORRUPT)) return std::nullopt;
  const auto waits = [this, may_grow](const Deadline& parked) { return still_waits(parked, may_grow); };
  return first_deadline(schema_, tables(), waits, after);
}

base::Duration Machine::timer_cost(std::string_view table) const {
  const std::optional<TableId> id = tables().find(table);
  return id && *id < timer_costs_.size() ? timer_costs_[*id] : base::Duration();  // this build has no handler for the others
}

// Requires: the timer's removal is committed.
base::Status Machine::fire_timer(Transaction& rows, const Command& command, Deadline timer) {
  const TableId table = *tables().find(timer.table);
  const bool fills_index = schema_.definition().tables[table].is_internal;
  const auto postpone = [&](std::string_view reason) {
    timer.reason = reason;
    if (keeps_work() || header().is_held) rows.park(timer);
    else
      rows.set_timer(table, timer.key, header().now + (reason.starts_with('$') ? lockstep::detail::kTimerRetryDelay : kDisabledTimerDelay));
    return base::Status();
  };
  if (holds_work() && !fills_index) return postpone(kParkedWhileHeld);

  const Work work{WorkKind::timer, timer.table, timer.key};
  const base::Result<Outcome> outcome = run_work(rows, command.stamp, work);
  if (!outcome) return base::fail(outcome.error());
  if (const auto* const wait = std::get_if<lockstep::Wait>(&*outcome)) return postpone(wait->condition);
  if (!fills_index) keep_failed(rows, work, *outcome, header().write_count + 1);  // the leader resumes a fill
  if (command.name != kTickWithoutGrowth || !has_precise_limits()) return {};

  const base::Result<bool> is_dropped = drop_if_growing(timer.key.size() + sizeof(lockstep::Time));
  if (!is_dropped) return base::fail(is_dropped.error());
  return *is_dropped ? postpone(kParkedWhileFull) : base::Status();
}

// Each timer is atomic by itself. One whose handler fails leaves its table all the same, or it would hold up all later ones.
base::Status Machine::fire_timers(Transaction& rows, const Command& command) {
  for (std::uint64_t fired = 0; fired < command.number; ++fired) {
    step_ = fired;
    const std::optional<Deadline> due = next_timer(command.name != kTickWithoutGrowth);
    if (!due || due->at > header().now) break;
    const base::Duration spent_before = world_.loop.budget().spent();
    rows.remove(*due);
    commit(ChangeHistory::kNoMethod);
    const std::optional<TableId> table = tables().find(due->table);
    if (table == schema_.session_timeouts()) {
      const std::optional<std::uint64_t> expired = Sessions(schema_, rows, {}, header().now).on_timer(due->key);
      if (expired && listener_ != nullptr) listener_->on_session_changed(*expired);
    } else if (table == schema_.key_timer()) {
      IdempotencyKeys(schema_, store().key_index(), rows, header().now).on_timer();
    } else if (is_dropped(due->table)) {
      // The drop has discarded it.
    } else if (table && *table < schema_.own_table_count() && schema_.definition().tables[*table].on_timer) {
      if (base::Status ran = fire_timer(rows, command, *due); !ran) return ran;
    } else if (!due->table.starts_with('$')) {
      const lockstep::Error undeclared{lockstep::Code::unimplemented, "this build has no handler for it"};
      keep_failed(rows, {WorkKind::timer, due->table, due->key}, undeclared, header().write_count + 1);
    }
    commit(ChangeHistory::kNoMethod);
    // The estimate rises at once, and halves with each cheaper timer.
    if (table && *table < timer_costs_.size()) {
      timer_costs_[*table] = std::max(world_.loop.budget().spent() - spent_before, timer_costs_[*table] / 2);
    }
  }
  return {};
}

// --- hooks and results --------------------------------------------------------------------------------

base::Status Machine::set_version(Transaction& rows, const Command& command) {
  const std::uint64_t before = header().version;
  store().header().name = command.name;
  if (keeps_work() && is_version_frozen()) return {};
  if (!store_schema(rows, command) || command.number <= before) return {};  // two leaders may have proposed it

  const std::vector<NamedHook> hooks = *decode_hooks(command.payload);
  for (const NamedHook& hook : hooks) {
    if (hook.version <= before) continue;
    store().header().version = hook.version;
    const Work work{WorkKind::hook, std::string(hook.name)};
    const bool must_queue = keeps_work() && work_tables().first_pending_hook();
    const base::Result<Outcome> outcome = must_queue ? Outcome(lockstep::Wait{}) : run_work(rows, command.stamp, work);
    if (!outcome) return base::fail(outcome.error());
    keep_failed(rows, work, *outcome, header().write_count + 1);
    if (!keeps_work() && std::holds_alternative<lockstep::Wait>(*outcome)) {
      world_.observer.log(io::Level::error,
                          "a version's handler used an index that is being filled, and its changes were dropped; start a task instead",
                          {{"handler", hook.name}});
    }
    ++step_;
    commit(ChangeHistory::kNoMethod);
  }
  store().header().version = command.number;
  if (listener_ != nullptr) listener_->on_all_changed();
  return {};
}

// Only the first result of a request finds its row. The request is gone even if its handler fails, or it would be delivered for ever.
base::Status Machine::take_result(Transaction& rows, const Command& command, std::string& answer) {
  if (alarms().is_active(etcdserverpb::CORRUPT)) {
    answer = answer_of(status_of(node::ErrorId::corrupt));
    return {};
  }
  if (is_dropped(command.name)) return {};
  const lockstep::detail::OutboxDefinition& outbox = *find_outbox(schema_.definition(), command.name);
  const OutboxResult result = *decode_result(command);
  const std::optional<std::string_view> value = rows.get(outbox.table, result.row);
  const std::optional<lockstep::detail::OutboxRow> request = value ? lockstep::detail::decode_outbox_row(*value) : std::nullopt;
  if (!request) return {};
  rows.erase(outbox.table, result.row);
  const Work work{WorkKind::result, std::string(command.name), request->key, request->request, std::string(result.response)};
  const base::Result<Outcome> outcome = run_work(rows, command.stamp, work);
  if (!outcome) return base::fail(outcome.error());
  if (std::holds_alternative<lockstep::Wait>(*outcome)) {
    answer = kWaitAnswer;  // the leader proposes the result again
  } else if (outcome->index() != 0) {
    rows.erase(outbox.table, result.row);
    keep_failed(rows, work, *outcome, header().write_count + 1);
  }
  if (result.may_grow || !has_precise_limits()) return {};

  const base::Result<bool> is_dropped = drop_if_growing(0);
  if (!is_dropped) return base::fail(is_dropped.error());
  if (*is_dropped) answer = answer_of(status_of(node::ErrorId::no_space));
  return {};
}

}  // namespace service
