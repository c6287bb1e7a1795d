#include "core/service/state/handler_runner.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <variant>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/base/overloaded.h"
#include "core/service/engine/cursor.h"
#include "core/service/outcome.h"
#include "core/service/protocol.h"
#include "io/work_list.h"
#include "lockstep/outbox.h"

namespace service::inline lockstep_internal {

using lockstep::detail::is_success;
using lockstep::detail::Outcome;

HandlerRunner::HandlerRunner(const io::World& world, const node::Machine& machine, State& state, const OwnCrashes& own_crashes,
                             const CrashCounter& crashes, base::Duration election_timeout)
    : world_(world),
      machine_(machine),
      state_(state),
      own_crashes_(own_crashes),
      crashes_(crashes),
      reports_(world, state.definition()),
      slow_(election_timeout) {
  for (const Method& method : state.definition().methods) requests_.emplace_back(method.request->New());
}

// --- transactions -------------------------------------------------------------------------------------

Transaction HandlerRunner::begin(RowFetch* fetch) {
  if (!state_.definition().reads_may_throw) fetch = nullptr;
  return {state_.schema(), state_.tables(), world_.loop.budget(), this, state_.row_check(), work_observer_, watch_.get(), fetch};
}

void HandlerRunner::commit(EntryContext& entry) {
  constexpr std::size_t kConditionBytesMax = 1U << 20U;  // in one entry
  ASSERT(!watched_);
  state_.pending().commit(entry.earlier == nullptr);
  for (const std::string& condition : effects_.notified) append_condition(entry.conditions, condition);
  if (entry.conditions.size() > kConditionBytesMax) {
    entry.conditions.clear();
    entry.wakes_all = true;
  }
  std::ranges::move(effects_.lines, std::back_inserter(entry.reports.lines));
  std::ranges::move(effects_.samples, std::back_inserter(entry.reports.samples));
  drop_effects();
}

void HandlerRunner::roll_back() {
  state_.tables().roll_back();
  drop_effects();
}

void HandlerRunner::drop_effects() {
  effects_.notified.clear();
  effects_.lines.clear();
  effects_.samples.clear();
  effects_.request_count = 0;
}

// --- any handler --------------------------------------------------------------------------------------

base::Result<Outcome> HandlerRunner::run(EntryContext& entry, const RunningHandler& which,
                                         const std::function<Outcome(lockstep::Write&)>& handler, bool may_write, ReadSet* reads) {
  ASSERT(!watched_);
  lockstep::Write at(effects_);
  describe(at, entry, which.caller);
  state_.set_migration_options();
  const auto call = [&] { return handler(at); };
  const auto run_if_allowed = [&]() -> Outcome {
    if (std::optional<Outcome> refused = refusal(entry, which)) return std::move(*refused);
    return run_watched(entry, which, std::cref(call));
  };
  base::Result<Outcome> outcome = entry.rows.run(std::cref(run_if_allowed), at, may_write, reads);
  if (!outcome || !is_success(*outcome)) drop_effects();
  return outcome;
}

// Fills in `at`, and prepares `effects_` for one handler.
void HandlerRunner::describe(lockstep::Write& at, const EntryContext& entry, std::string_view caller) {
  const Header& header = state_.header();
  const std::int64_t wall = entry.command.stamp.wall.nanoseconds;
  at.caller = caller;
  at.version = static_cast<std::uint32_t>(header.version);
  at.now = header.now;
  at.index = header.write_count + 1;
  at.wall_time += base::Duration(wall);
  drop_effects();
  effects_.is_reported = entry.is_reported;
  // A restored cluster may fire timers before it has its new lineage, so the leader's clock counts too.
  effects_.origin = base::mix64(machine_.members().lineage().id(), static_cast<std::uint64_t>(wall));
}

// Returns the outcome of a handler that must not run.
std::optional<Outcome> HandlerRunner::refusal(EntryContext& entry, const RunningHandler& which) const {
  if (crashes_.skips_step(entry, which)) return lockstep::Error{lockstep::Code::internal, handler_crashed().message};
  if (crashes_.has_confirmed_error(entry))
    return lockstep::Error{lockstep::Code::internal, "it has failed on a majority of the members, so this one has not run it"};
  const CrashTables tables = state_.crash_tables();
  if (tables.has_crashes() && tables.crashes_of(which.name).has_crashed_command(request_of(which))) {
    entry.crashed_step = entry.step;
    return lockstep::Error{lockstep::Code::failed_precondition, request_crashed().message};
  }
  if (crashes_.is_disabled(which.name, which.role, &entry)) {
    const bool is_work = entry.is_in_log() && which.role == HandlerRole::uncalled;
    if (is_work) return lockstep::Wait{std::string(kParkedWhileDisabled)};
    return lockstep::Error{lockstep::Code::failed_precondition, handler_disabled().message};
  }
  if (tables.has_crashes() && tables.crashes_of(which.name).refuses(request_of(which))) {
    return lockstep::Error{lockstep::Code::failed_precondition, request_refused().message};
  }
  return std::nullopt;
}

Outcome HandlerRunner::run_watched(const EntryContext& entry, RunningHandler which, const std::function<Outcome()>& handler) {
  which.entry = entry.index;
  which.step = entry.step;
  if (entry.place != RunPlace::after_commit) {
    const bool is_write = (which.kind == "write" || which.kind == "trial") && which.role == HandlerRole::method && state_.logs_outcomes();
    which.record = own_crashes_.record_for(which.name, is_write ? HandlerRole::write : which.role, request_of(which));
  }
  const bool is_timed = entry.place == RunPlace::before_log;
  const base::Instant began = is_timed ? world_.clock.moment() : base::Instant();
  const base::Duration spent_before = world_.loop.budget().spent();

  watched_.emplace(watch_.get(), which);
  // An exception that ends the process must do so while the watch knows the handler. In a committed entry a lack of memory does, because
  // the other members may have enough.
  Outcome outcome = lockstep::detail::catch_exceptions(handler, entry.place == RunPlace::after_commit ? nullptr : &lacked_memory_);
  if (entry.place == RunPlace::before_log && !entry.rows.is_abandoned) watch_large_outcome(entry, *which.record);
  watched_.reset();

  // Simulated time stands still within a turn, so there only the estimate counts.
  if (is_timed) slow_.note(which.name, began, std::max(world_.clock.moment(), began + (world_.loop.budget().spent() - spent_before)));
  return outcome;
}

// The log needs further copies of an outcome, so the process may be killed only after the handler has returned, and every later leader too.
// Of several outcomes the largest counts.
void HandlerRunner::watch_large_outcome(const EntryContext& entry, const CrashRecord& place) {
  const std::size_t bytes = state_.pending().entry_bytes() + entry.answer.encoded().size();
  if (bytes <= (storing_ ? storing_->bytes : state_.limits().large_outcome_bytes) || watch_ == nullptr) return;
  storing_ = {entry.index, bytes};
  watch_->set_storing(place);
}

void HandlerRunner::forget_large_outcome() {
  if (std::exchange(storing_, std::nullopt)) watch_->set_storing(std::nullopt);
}

// A handler cannot be interrupted, so only its author can keep it short.
void HandlerRunner::warn_if_slow(std::string_view handler, base::Duration spent_before) {
  const base::Duration cost = world_.loop.budget().spent() - spent_before;
  if (cost <= io::kTurnMax || (warned_at_ && world_.clock.now() < *warned_at_ + std::chrono::seconds(10))) return;
  warned_at_ = world_.clock.now();
  world_.observer.log(io::Level::warn, "a handler used so many rows that it delayed all other requests; split its work into several calls",
                      {{"handler", handler}, {"estimated-time", base::duration_text(cost)}});
}

// Leaving the handler ends the process if that reads under `noexcept`. The next process must then blame the store, and not the handler.
void HandlerRunner::on_row_lost(const base::Error& error) {
  if (!watched_) return;
  RunningHandler reader{.kind = "unreadable row", .name = "(the store)", .role = HandlerRole::lost_row};
  if (error.code == base::Code::damaged) reader.record = own_crashes_.record_for(reader.name, reader.role, machine_.generation().value());
  watched_.emplace(watch_.get(), reader);
}

// --- methods ------------------------------------------------------------------------------------------

base::Status HandlerRunner::run_method(EntryContext& entry, std::size_t method, std::string_view request) {
  const Method& handler = state_.definition().methods[method];
  google::protobuf::Message& message = *requests_[method];
  Answer& answer = entry.answer;
  const base::Duration spent_before = world_.loop.budget().spent();
  world_.loop.budget().pay(io::Work::kilobyte, request.size() / 1024);
  std::string& response = answer.begin_response();
  const auto parse_and_run = [&](lockstep::Write& at) -> Outcome {
    if (!lockstep::detail::parse_message(request, message)) {
      return lockstep::Error{lockstep::Code::invalid_argument, malformed(*message.GetDescriptor()).message};
    }
    return handler.cursor ? run_cursor(handler, at, message, response, moved_request_) : handler.handler(at, message, response);
  };
  const std::string_view write_kind = entry.is_in_log() ? "write" : "trial";
  const RunningHandler which{.kind = handler.is_write ? write_kind : "read",
                             .name = handler.name,
                             .caller = entry.caller,
                             .role = HandlerRole::method,
                             .request = request,
                             .sees_caller = handler.is_write || handler.sees_caller};
  // A read set has the table IDs of one build, so the member that has the call makes its own, in a trial.
  const bool tracks_reads = (handler.may_wait || handler.is_stream) && !entry.is_in_log();
  reads_.clear();
  const base::Result<Outcome> outcome = run(entry, which, std::cref(parse_and_run), handler.is_write, tracks_reads ? &reads_ : nullptr);
  renew_if_large(requests_[method], request.size());
  if (!outcome) return base::fail(outcome.error());

  const auto on_wait = [&](const lockstep::Wait& wait) {
    if (!wait.condition.empty()) {
      reads_.clear();
      reads_.add_condition(wait.condition);
    }
    answer = entry.is_in_log() ? Answer::wait() : Answer::wait(reads_.encode());
  };
  const auto on_error = [&](const lockstep::Error& error) { answer = Answer::of(error); };
  std::visit(
      base::Overloaded{[](lockstep::detail::Success /*success*/) {}, on_error, on_wait,
                       [&](lockstep::Skip /*skip*/) { answer = Answer::skip(); }, [&](lockstep::End /*end*/) { answer = Answer::end(); }},
      *outcome);
  world_.loop.budget().pay(io::Work::kilobyte, answer.encoded().size() / 1024);
  warn_if_slow(handler.name, spent_before);
  return {};
}

base::Result<Answer> HandlerRunner::read(std::size_t method, std::string& request, std::string_view caller, RowFetch* fetch) {
  Transaction rows = begin(fetch);
  const Command no_command;
  Answer answer;
  EntryContext entry{
      .rows = rows, .earlier = state_.earlier(), .command = no_command, .caller = caller, .answer = answer, .is_reported = true};
  if (base::Status ran = run_method(entry, method, request); !ran) return base::fail(ran.error());
  reports_.report(effects_.lines, effects_.samples);
  drop_effects();
  const bool has_moved = state_.definition().methods[method].cursor && (answer.is(Answer::Kind::response) || answer.is(Answer::Kind::skip));
  if (has_moved) request = std::move(moved_request_);
  return answer;
}

std::optional<Answer> HandlerRunner::refusal_of_read(const RunningHandler& which) {
  Transaction rows = begin();
  const Command no_command;
  Answer no_answer;
  EntryContext entry{.rows = rows, .earlier = state_.earlier(), .command = no_command, .caller = which.caller, .answer = no_answer};
  const std::optional<Outcome> refused = refusal(entry, which);
  return refused ? std::optional(Answer::of(std::get<lockstep::Error>(*refused))) : std::nullopt;
}

// --- other handlers -----------------------------------------------------------------------------------

base::Result<Outcome> HandlerRunner::run_work(EntryContext& entry, const Work& work) {
  ASSERT(entry.is_in_log());
  const lockstep::detail::Definition& definition = state_.definition();
  const auto* const timers = work.kind == WorkKind::timer ? &definition.tables[*state_.tables().find(work.handler)] : nullptr;
  RunningHandler which{.kind = work.kind == WorkKind::hook ? "version" : "result", .name = work.handler};
  if (timers != nullptr)
    which = {.kind = timers->has_tasks ? "task" : "timer", .name = work.handler, .key = work.key, .key_text = timers->key_text};
  which.work = work.id;

  const base::Duration spent_before = world_.loop.budget().spent();
  const auto handler = [&](lockstep::Write& at) -> Outcome {
    switch (work.kind) {
      case WorkKind::hook: find_hook(definition, work.handler)->run(at); break;
      case WorkKind::timer: timers->on_timer(at, work.key); break;
      case WorkKind::result: find_outbox(definition, work.handler)->on_result(at, work.request, work.response); break;
    }
    return {};
  };
  base::Result<Outcome> outcome = run(entry, which, std::cref(handler), true);
  if (!outcome) return outcome;

  const auto* const error = std::get_if<lockstep::Error>(&*outcome);
  if (work_observer_ != nullptr) work_observer_->on_work(which, error != nullptr ? &error->message : nullptr);
  if (is_success(*outcome)) note_begun_tasks(entry, work);
  if (error != nullptr) {
    const std::string whose = work.kind == WorkKind::result ? "an outbox's result" : "a " + std::string(which.kind) + "'s";
    entry.log(lockstep::LogLevel::error, whose + " handler failed, and its changes were dropped",
              {{"table", which.name}, {"error", error->message}});
  }
  warn_if_slow(which.name, spent_before);
  return outcome;
}

// If the step is dropped for lack of space, its own table keeps the version waiting, and the entry's end removes the empty ones.
void HandlerRunner::note_begun_tasks(const EntryContext& entry, const Work& work) {
  std::optional<std::set<std::string>>& begun = state_.changed_header().begun_tasks;
  if (!begun || (work.kind != WorkKind::hook && !begun->contains(work.handler))) return;
  for (const TableId table : entry.rows.started_tasks()) begun->insert(state_.tables().name(table));
}

// Runs a function outside the log, in a transaction that it then drops.
base::Result<Outcome> HandlerRunner::run_alone(const RunningHandler& which, const std::function<void(lockstep::Write&)>& function,
                                               bool may_write) {
  Transaction rows = begin();
  const Command no_command;
  Answer no_answer;
  EntryContext entry{.rows = rows, .earlier = state_.earlier(), .command = no_command, .caller = {}, .answer = no_answer};
  const auto handler = [&function](lockstep::Write& at) -> Outcome {
    function(at);
    return {};
  };
  base::Result<Outcome> outcome = run(entry, which, handler, may_write);
  drop_effects();
  return outcome;
}

base::Result<Outcome> HandlerRunner::inspect(const RunningHandler& which, const std::function<void(const lockstep::Read&)>& reader) {
  return run_alone(which, std::cref(reader), false);
}

// Like a gauge, the trial only informs an operator, so its crashes must not count against the work itself.
base::Result<std::optional<Outcome>> HandlerRunner::try_step(TableId task) {
  const lockstep::detail::TableDefinition& table = state_.definition().tables[task];
  if (!crashes_.may_run_outside_log(table.name, HandlerRole::gauge)) return std::nullopt;
  const auto step = [&table](lockstep::Write& at) { table.on_timer(at, {}); };
  base::Result<Outcome> outcome = run_alone({.kind = "trial", .name = table.name, .role = HandlerRole::gauge}, step, true);
  if (!outcome) return base::fail(outcome.error());
  return std::optional(std::move(*outcome));
}

base::Result<std::optional<double>> HandlerRunner::measure(const lockstep::detail::Gauge& gauge) {
  if (!crashes_.may_run_outside_log(gauge.name, HandlerRole::gauge)) return std::nullopt;
  double value = 0;
  const base::Result<Outcome> outcome = inspect({.kind = "gauge", .name = gauge.name, .role = HandlerRole::gauge},
                                                [&](const lockstep::Read& /*at*/) { value = gauge.value(); });
  if (!outcome) return base::fail(outcome.error());
  return is_success(*outcome) ? std::optional(value) : std::nullopt;
}

}  // namespace service
