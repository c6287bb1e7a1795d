#include "sim/service/model/reference.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "lockstep/encoding.h"
#include "lockstep/migration.h"
#include "lockstep/text.h"
#include "sim/exemptions.h"
#include "sim/probes.h"
#include "sim/service/model/index_check.h"
#include "sim/service/model/migration_check.h"

namespace sim::service::inline lockstep_internal {

namespace {

using lockstep::detail::Check;
using lockstep::detail::definition_of;

// Two copies of a map with two entries have the same order about every second time.
constexpr std::size_t kRepetitionsWithMaps = 8;
// One for each repetition of a handler that reads from the system.
// The shifts change the year in both directions. The first seven reach each day of the week, and the others each part of the day.
constexpr std::array<std::chrono::seconds, 14> kClockShifts = [] {
  std::array<std::chrono::seconds, 14> shifts{};
  for (int i = 0; i < 14; ++i) {
    const std::chrono::weeks years_away(i % 2 == 0 ? 59 + 150 * i : -200 * i);
    const std::chrono::seconds within_day = std::max(i - 6, 0) * (std::chrono::hours(3) + std::chrono::seconds(433));
    shifts[static_cast<std::size_t>(i)] = years_away + std::chrono::days(i) + within_day;
  }
  return shifts;
}();

// Returns an empty string if the handler has read neither the system's clock nor its randomness.
std::string system_cause(const SystemReads& reads) {
  std::string cause;
  if (!reads.clock.empty()) cause = "it reads the system's clock with " + std::string(reads.clock) + ", so use `at.now` or `at.wall_time`";
  if (reads.randomness.empty()) return cause;
  return cause + (cause.empty() ? "" : "; ") + "it takes random numbers from " + std::string(reads.randomness) +
         ", so derive them from `at.index`, or let the client send them";
}

bool declares_map(const google::protobuf::Descriptor& type) {
  for (int i = 0; i < type.nested_type_count(); ++i) {
    if (declares_map(*type.nested_type(i))) return true;
  }
  return type.map_key() != nullptr;
}

// Returns whether the file, or any file that it imports, declares a map field.
bool declares_map(const google::protobuf::FileDescriptor& file) {
  for (int i = 0; i < file.message_type_count(); ++i) {
    if (declares_map(*file.message_type(i))) return true;
  }
  for (int i = 0; i < file.dependency_count(); ++i) {
    if (declares_map(*file.dependency(i))) return true;
  }
  return false;
}

Call with_copied_request(Call call) {
  std::unique_ptr<google::protobuf::Message> copy(call.request->New());
  copy->CopyFrom(*call.request);
  call.request = std::move(copy);
  return call;
}

bool result_differs(const Execution& one, const Execution& other) {
  return one.answer != other.answer || one.waits_for.has_value() != other.waits_for.has_value() || one.is_skip != other.is_skip ||
         one.is_end != other.is_end;
}

// Members hash the changes in their order, and sessions store the error's message.
bool is_same_effect(const Execution& one, const Execution& other) {
  return !result_differs(one, other) && one.error_message == other.error_message && one.changes == other.changes &&
         one.next_request == other.next_request;
}

}  // namespace

std::string_view Reference::promise(std::string_view oracle) {
  if (oracle == kHandlers) return "a handler returns a response or an error, and throws no exception";
  if (oracle == kDeterminism) return "a handler depends only on its arguments and the tables";
  if (oracle == kVersions) return "a new release behaves like the previous one until the cluster has adopted its version";
  if (oracle == kModel) return "the service behaves like its model";
  if (oracle == kWaitingCalls) return "a waiting call continues once its handler can succeed";
  if (oracle == kTasks) return "each step of a task makes progress, and each task ends";
  if (oracle == kIndexes) return "an index has exactly one entry for each of its table's rows";
  if (oracle == kMigrations) return "a migration converts each row exactly once, whatever is written meanwhile";
  if (oracle == Fakes::kName) return Fakes::kPromise;
  if (oracle == kInvariants) return "the service's invariants hold after every write and every timer";
  if (oracle == kConditions) return "the service's liveness conditions become true once the clients have stopped";
  return {};
}

Reference::Reference(const Workload& workload, std::optional<std::uint64_t> seed, Findings& findings, Counts& counts)
    : workload_(workload),
      findings_(findings),
      counts_(counts),
      is_simulated_(seed.has_value()),
      fakes_(workload, seed.value_or(0), findings, counts),
      service_(workload.make_service()),
      previous_(workload.make_previous ? workload.make_previous() : nullptr),
      model_(workload.make_model ? workload.make_model() : nullptr),
      has_maps_(declares_map(*google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(workload.definition().name)->file())) {
  counts_.merge(workload.probes());
  moment.watch = workload.watch();
  moment.system_watch = workload.system_watch();
}

void Reference::on_late_retry() {
  if (findings_.exempt(Exemption::retry_after_key_expired)) ++counts_[kLateRetries];
}

void Reference::on_work_omitted() {
  has_omitted_work_ = findings_.exempt(Exemption::user_checks_off);
  model_ = nullptr;
}

void Reference::note_erased(const Changes& changes) {
  for (const Change& change : changes) {
    const lockstep::detail::TableDefinition* const table = change.value ? nullptr : find_table(workload_.definition(), change.table);
    const bool is_work = table != nullptr && (table->on_timer || find_outbox(workload_.definition(), change.table) != nullptr);
    if (is_work && is_simulated_) settled_.erased.emplace(change.table, change.key);
  }
}

Execution Reference::perform_once(const Call& call) {
  if (call.key.empty()) return perform(call);
  const lockstep::KeyOptions& options = workload_.definition().keys;
  while (keys_.erase_expired(moment.now)) continue;
  if (std::optional<Execution> known = keys_.find(call, moment.now, options.count_max)) return std::move(*known);
  Execution own = perform(call);
  if (!own.waits_for) keys_.add(call, own, {moment.now + options.lifetime, moment.index});
  return own;
}

Execution Reference::inspect(const std::function<void(const lockstep::Service&)>& reader) {
  return execute_reader(*service_, tables_, moment, [&](const lockstep::Read& /*at*/) { reader(*service_); });
}

void Reference::take_state(Reference& previous) {
  moment = previous.moment;
  tables_ = std::move(previous.tables_);
  keys_ = std::move(previous.keys_);
}

Execution Reference::fire(const std::string& table, const std::string& key) {
  return perform(Step{Step::Kind::timer, nullptr, table, key});
}

Execution Reference::edit(const Changes& rows) {
  const auto edit_in = [&](lockstep::Service& service, Tables& tables) {
    const Definition& definition = definition_of(service);
    Execution execution = execute_uncalled(service, tables, moment, [&](lockstep::Write& /*at*/) {
      for (const bool puts : {false, true}) {
        for (const Change& row : rows) {
          const lockstep::detail::TableDefinition* const table = find_table(definition, row.table);
          if (table == nullptr || puts != row.value.has_value()) continue;
          const auto id = static_cast<lockstep::detail::TableId>(table - definition.tables.data());
          follow_edit(definition, id, row.key, puts ? std::optional<std::string_view>(*row.value) : std::nullopt);
          if (puts) definition.run.rows->put(id, row.key, *row.value);
          else if (table->on_timer) definition.run.rows->set_timer(id, row.key, std::nullopt);
          else definition.run.rows->erase(id, row.key);
        }
      }
    });
    apply_changes(execution.changes, tables);
    return execution;
  };
  Execution own = edit_in(*service_, tables_);
  if (own.changes.empty()) return own;
  note_erased(own.changes);
  describe("entry " + base::to_text(moment.entry) + ": an operator edits rows", own.changes);
  if (model_ != nullptr) edit_in(*model_, model_tables_);
  check_state({Step::Kind::hook, nullptr, "an operator's edit"}, own, rewritten_tables(workload_.definition(), tables_, moment.version));
  return own;
}

Tables Reference::take_dropped_tables() {
  Tables dropped;
  for (const lockstep::detail::Drop& drop : workload_.definition().drops) {
    if (drop.since > moment.version) continue;
    for (const std::string& name : {drop.name, "$" + drop.name + ".state", "$" + drop.name + ".fill"})
      dropped.insert(tables_.extract(name));
  }
  for (const MigrationDefinition& migration : workload_.definition().migrations) {
    if (end_version(workload_.definition(), migration) > moment.version) continue;
    for (const std::string& name : {"$" + migration.name + ".state", "$" + migration.name + ".fill"}) dropped.insert(tables_.extract(name));
  }
  return dropped;
}

std::set<Answer> Reference::read(const Call& call) {
  std::set<Answer> answers;
  if (const Execution own = perform(call); !own.waits_for) answers.insert(own.answer);
  const std::optional<Execution> old = runs_previous(moment) ? run(*previous_, tables_, {Step::Kind::call, &call}) : std::nullopt;
  if (old && !old->waits_for) answers.insert(old->answer);
  return answers;
}

std::vector<Execution> Reference::read_at(Tables& tables, const Moment& then, const Call& call) {
  std::vector<Execution> executions;
  if (call.method->since <= then.version) executions.push_back(execute(*service_, tables, then, call));
  if (runs_previous(then) && find_method(definition_of(*previous_), call.method->name) != nullptr) {
    executions.push_back(execute(*previous_, tables, then, call));
  }
  return executions;
}

std::optional<Reference::Request> Reference::next_request() const {
  std::optional<Request> next;
  std::uint32_t fewest_calls = kFakeCallsMax;
  for (const lockstep::detail::OutboxDefinition& outbox : workload_.definition().outboxes) {
    const auto rows = tables_.find(workload_.definition().tables[outbox.table].name);
    if (rows == tables_.end()) continue;
    for (const auto& [row, value] : rows->second) {
      lockstep::detail::OutboxRow request = *lockstep::detail::decode_outbox_row(value);
      if (fakes_.call_count(request.key) >= fewest_calls) continue;
      fewest_calls = fakes_.call_count(request.key);
      next = {rows->first, row, std::move(request)};
    }
  }
  return next;
}

lockstep::Result<std::string> Reference::deliver(const Request& request) {
  return deliver(request.outbox, request.value.request, {request.value.key, fakes_.call_count(request.value.key) + 1});
}

lockstep::Result<std::string> Reference::deliver(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery) {
  lockstep::Result<std::string> response = fakes_.deliver(outbox, request, delivery);
  if (response) ++counts_[delivery_count(outbox)];
  constexpr std::uint32_t kFailuresDescribedMax = 3;
  const std::uint32_t failures = response ? 0 : fakes_.call_count(delivery.key);
  if (failures == kFailuresDescribedMax + 1) describe("further errors for the key " + delivery.key + " are not shown");
  if (!listener_ || failures > kFailuresDescribedMax) return response;

  const Definition& definition = workload_.definition();
  const std::string row = lockstep::detail::encode(std::pair(delivery.key, std::string(request)));
  const std::string result = response ? find_outbox(definition, outbox)->response_text(*response)
                                      : "the error " + lockstep::detail::string_text(response.error().message) + ", so it tries again";
  describe("the outbox " + outbox + " delivers " + find_table(definition, outbox)->value_text(row) + " (attempt " +
           std::to_string(delivery.attempt) + ", key " + delivery.key + ") -> " + result);
  return response;
}

std::optional<Reference::Timer> Reference::first_timer() const {
  std::optional<Timer> first;
  for (const auto& [table, rows] : tables_) {
    const lockstep::detail::TableDefinition* const definition = find_table(workload_.definition(), table);
    if (definition == nullptr || !definition->on_timer) continue;
    for (const auto& [key, value] : rows) {
      lockstep::Time deadline;
      if (lockstep::detail::decode(value, deadline) && (!first || deadline < first->deadline)) first = {deadline, table, key};
    }
  }
  return first;
}

// Returns nullopt if this implementation has no handler for the step.
std::optional<Execution> Reference::run(lockstep::Service& service, Tables& tables, const Step& step) {
  const Definition& definition = definition_of(service);
  switch (step.kind) {
    case Step::Kind::call:
      if (find_method(definition, step.call->method->name) == nullptr) break;
      return execute(service, tables, moment, *step.call);
    case Step::Kind::timer: {
      const lockstep::detail::TableDefinition* const timers = find_table(definition, step.name);
      if (timers == nullptr) break;
      const std::string_view kind = timers->has_tasks ? "task" : "timer";
      const ::service::WatchedHandler watched(moment.watch, {kind, step.name, {}, moment.entry, step.key, timers->key_text});
      Execution execution = run_without_row(service, tables, step, [&](lockstep::Write& at) { timers->on_timer(at, step.key); });
      if (const MigrationDefinition* const migration = migration_of_task(definition, step.name); migration && execution.answer.code != 0) {
        // An author abandons a copy because it fails.
        execution.has_thrown = execution.has_thrown || is_abandoned(definition, *migration);
        execution.bug = execution.error_message;
      }
      return execution;
    }
    case Step::Kind::hook: {
      const lockstep::detail::Hook* const hook = find_hook(definition, step.name);
      if (hook == nullptr) break;
      const ::service::WatchedHandler watched(moment.watch, {"version", step.name, {}, moment.entry});
      Execution execution = execute_uncalled(service, tables, moment, hook->run);
      if (execution.waits_for) execution.bug = "a version's handler uses an index or a table that is being filled; start a task instead";
      return execution;
    }
    case Step::Kind::result: {
      const lockstep::detail::OutboxDefinition* const outbox = find_outbox(definition, step.name);
      const std::optional<std::string> row = find_row(tables, step.name, step.key);
      if (outbox == nullptr || !row) break;
      const ::service::WatchedHandler watched(moment.watch, {"result", step.name, {}, moment.entry});
      const std::string request = lockstep::detail::decode_outbox_row(*row)->request;
      Execution execution =
          run_without_row(service, tables, step, [&](lockstep::Write& at) { outbox->on_result(at, request, step.response); });
      if (execution.waits_for) execution.changes.clear();
      return execution;
    }
  }
  return std::nullopt;
}

// The removal of the step's row is the first change, even if the handler fails.
Execution Reference::run_without_row(lockstep::Service& service, Tables& tables, const Step& step,
                                     const std::function<void(lockstep::Write&)>& handler) {
  const Change row{step.name, step.key, find_row(tables, step.name, step.key)};
  const Change removal{step.name, step.key, std::nullopt};
  apply_changes({removal}, tables);
  Execution execution = execute_uncalled(service, tables, moment, handler);
  apply_changes({row}, tables);
  execution.changes.insert(execution.changes.begin(), removal);
  return execution;
}

Execution Reference::perform(const Step& step) {
  const bool is_read = step.call != nullptr && !step.call->method->is_write;
  const std::string place = is_read ? "" : begin_step(step);
  Execution own = *run(*service_, tables_, step);
  std::optional<Execution> unfixed = is_led_by_unfixed_ && !is_read && is_fixed(step) ? run(*previous_, tables_, step) : std::nullopt;
  const bool shows_fixed_bug = unfixed && !is_same_effect(own, *unfixed);
  if (shows_fixed_bug) own = std::move(*unfixed);
  if (!is_read) describe_step(place, step, own);
  if (own.has_thrown) return own;
  const bool has_succeeded = own.answer.code == 0 && !own.waits_for;
  if (has_succeeded) note_erased(own.changes);
  if (has_succeeded && is_simulated_ && (step.kind == Step::Kind::timer || step.kind == Step::Kind::result))
    settled_.ran.emplace(step.name, step.key);
  if (shows_fixed_bug) {
    // The user's model and predicates describe the fixed release.
    ++counts_["steps_without_fix"];
    on_work_omitted();
    apply_changes(own.changes, tables_);
    return own;
  }
  if (!own.bug.empty()) report(kHandlers, own.bug + " (in " + step_text(step) + ")");
  check_determinism(step, own);
  compare_with_previous(step, own);
  check_progress(step, own);
  if (step.call != nullptr && own.answer.code == 0 && !own.waits_for && !own.is_skip) ++counts_[success_count(*step.call->method)];

  // The calls that wait before this step, and that it does not wake. Both trials see the same time, so only the rows make a difference.
  std::vector<const Call*> sleepers;
  for (const auto& [client, call] : waiting_) {
    const std::optional<std::string> condition = own.changes.empty() ? std::nullopt : trial(call).waits_for;
    if (!condition || condition->empty()) continue;  // Read::wait() needs no notification
    if (std::find(own.notified.begin(), own.notified.end(), *condition) == own.notified.end()) sleepers.push_back(&call);
  }
  // A rewrite's own steps change nothing that a handler sees.
  Tables rewritten = own.changes.empty() ? Tables() : rewritten_tables(workload_.definition(), tables_, moment.version);
  for (const Change& change : own.changes) {
    if (rewritten.contains(change.table) && migration_of_task(workload_.definition(), step.name) == nullptr)
      apply_changes({change}, rewritten);
  }
  apply_changes(own.changes, tables_);
  compare_with_model(step, own);
  if (!own.changes.empty()) check_state(step, own, rewritten);
  for (const Call* const call : sleepers) {
    if (trial(*call).waits_for || first_timer()) continue;  // a timer may notify it later
    report(kWaitingCalls, "a waiting call (" + call_text(*call) +
                              ") could now go on, but the handler that made this possible did not notify its "
                              "condition (" +
                              step_text(step) + ": " + effect_text(step, own) + ")");
  }
  return own;
}

bool Reference::runs_previous(const Moment& then) const {
  return previous_ != nullptr && then.version <= definition_of(*previous_).version;
}

bool Reference::is_fixed(const Step& step) const {
  return std::ranges::contains(workload_.fixed_handlers, step.call != nullptr ? step.call->method->name : step.name);
}

void Reference::check_progress(const Step& step, const Execution& own) {
  if (step.call != nullptr && own.waits_for == "" && !first_timer()) {
    Moment later = moment;
    later.now += std::chrono::years(10);
    if (execute(*service_, tables_, later, *step.call).waits_for) return;
    report(kWaitingCalls, "a call (" + call_text(*step.call) +
                              ") waits for `at.now`, which wakes nothing; set a timer that changes a row which the handler reads");
  }
  // A step's first change removes its task, and the last one starts it again.
  const bool is_task = step.kind == Step::Kind::timer && find_table(workload_.definition(), step.name)->has_tasks;
  if (!is_task || own.waits_for || own.changes.size() != 2) return;
  if (own.changes.back().table != step.name || own.changes.back().key != step.key) return;
  report(kTasks, "a step of a task returns Step::again without changing any row, so it would fill the log (" + step_text(step) +
                     "); store its progress with put(), or use a timer to wait");
}

// Each member parses the request and the rows for itself, and protobuf gives each copy of a map another order. Current protobuf derives that
// order from the address of the map's hash table, so each repetition keeps blocks of those sizes, and the next one gets other addresses.
void Reference::check_determinism(const Step& step, const Execution& own) {
  std::vector<std::vector<void*>> kept_blocks;
  const std::string cause = system_cause(own.system_reads);
  const std::size_t repetitions = !cause.empty() ? kClockShifts.size() : has_maps_ ? kRepetitionsWithMaps : 1;
  for (std::size_t repetition = 0; repetition < repetitions; ++repetition) {
    for (std::size_t size = 2; has_maps_ && size <= 64; size *= 2) kept_blocks.emplace_back(size);
    const Call call = step.call != nullptr ? with_copied_request(*step.call) : Call();
    Step copy = step;
    if (step.call != nullptr) copy.call = &call;
    moment.clock_shift = kClockShifts[repetition];
    std::unique_ptr<lockstep::Service> other;
    const auto construct = [&] { other = workload_.make_service(); };
    if (moment.system_watch != nullptr) moment.system_watch(moment.clock_shift, construct);
    else construct();
    const Execution again = *run(*other, tables_, copy);
    moment.clock_shift = {};
    if (is_same_effect(own, again)) continue;

    if (!cause.empty()) {
      return report(kDeterminism, "a handler did something else when it ran again (" + contrast_text(step, again, own) + "); " + cause);
    }
    return report(kDeterminism, "a handler did something else in a new object of the service, with the same tables and arguments (" +
                                    contrast_text(step, again, own) +
                                    "); it must not use clocks, random numbers, flags or variables outside the tables" +
                                    (has_maps_ ? ", and must iterate over a protobuf map with lockstep::sorted_map" : ""));
  }

  // No set of dates covers every condition, such as the last day of a quarter.
  if (cause.empty() || (step.call != nullptr && !step.call->method->is_write)) return;
  const std::string& handler = step.call != nullptr ? step.call->method->name : step.name;
  counts_[std::string(kWarningPrefix) + "the handler of " + handler + " may not be deterministic: " + cause] = 1;
}

void Reference::compare_with_previous(const Step& step, const Execution& own) {
  if (!runs_previous(moment) || (step.call != nullptr && !step.call->method->is_write) || is_fixed(step)) return;
  const std::optional<Execution> old = run(*previous_, tables_, step);
  if (!old || is_same_effect(own, *old)) return;
  report(kVersions, "a handler differs from the previous release before the cluster has adopted the new version (" +
                        contrast_text(step, own, *old) +
                        "); test `at.version` in the handler, or name it with fixed() if either result is safe");
}

// Requires: the service's changes are applied.
void Reference::compare_with_model(const Step& step, const Execution& own) {
  if (model_ == nullptr) return;
  // Only the service has the index that this step waits for.
  if (own.waits_for && own.waits_for->starts_with('$')) return;
  const std::optional<Execution> expected = run(*model_, model_tables_, step);
  if (expected && !expected->bug.empty()) return report(kModel, "in the model, " + expected->bug + " (in " + step_text(step) + ")");
  if (expected && step.call != nullptr && result_differs(own, *expected)) {
    return report(kModel, "the service's result differs from the model's (" + step_text(step) + ": " + result_text(*step.call, own) +
                              " instead of " + result_text(*step.call, *expected) + ")");
  }
  Changes touched = expected ? expected->changes : Changes();
  apply_changes(touched, model_tables_);
  touched.insert(touched.end(), own.changes.begin(), own.changes.end());
  Tables found;
  Tables wanted;
  for (const Change& row : touched) {
    if (find_table(workload_.definition(), row.table) == nullptr || find_table(definition_of(*model_), row.table) == nullptr) continue;
    apply_changes({{row.table, row.key, find_row(tables_, row.table, row.key)}}, found);
    apply_changes({{row.table, row.key, find_row(model_tables_, row.table, row.key)}}, wanted);
  }
  if (found == wanted) return;
  report(kModel, "the service's rows differ from the model's (after " + step_text(step) + ": " +
                     difference_text(workload_.definition(), found, wanted) + ")");
}

void Reference::check_state(const Step& step, const Execution& own, const Tables& rewritten) {
  if (const std::string wrong = check_indexes(workload_.definition(), tables_, own.changes); !wrong.empty()) {
    return report(kIndexes, wrong + " (after " + step_text(step) + ")");
  }
  if (const std::string wrong = check_migrations(*service_, tables_, moment, rewritten); !wrong.empty()) {
    return report(kMigrations, wrong + " (after " + step_text(step) + ")");
  }
  // The user's checks need not know the versions through which a new cluster passes, nor the moment before a version's own hook.
  const bool is_hook_of_fill = step.kind == Step::Kind::hook && (step.name.starts_with("index ") || step.name.starts_with("migration "));
  if (moment.version < workload_.definition().oldest_version || is_hook_of_fill) return;
  for (const Check& check : workload_.checks) {
    if (check.uses_fakes && !is_simulated_) continue;
    if (check.kind == Check::Kind::sometimes && check.holds && holds(check)) ++counts_[probe_count(check.name)];
    if (check.kind != Check::Kind::always || !has_user_checks() || holds(check)) continue;
    report(kInvariants,
           "the invariant \"" + check.name + "\" does not hold (after " + step_text(step) + ": " + effect_text(step, own) + ")");
  }
}

bool Reference::holds(const Check& check) {
  bool result = false;
  const ::service::WatchedHandler watched(moment.watch, {"predicate", check.name, {}, moment.entry});
  const Execution execution =
      execute_reader(*service_, tables_, moment, [&](const lockstep::Read& at) { result = check.holds(*service_, at, fakes_); });
  if (!execution.bug.empty()) report(kInvariants, "the predicate \"" + check.name + "\" failed: " + execution.bug);
  // It has read an index or a copy that is not complete, or a row that awaits or_else(), so its result says nothing.
  return execution.waits_for || execution.has_thrown ? check.kind == Check::Kind::always : result;
}

std::set<std::uint32_t> version_stops(const Definition& definition, std::uint32_t from, std::uint32_t to) {
  std::set<std::uint32_t> stops = {to};
  for (const lockstep::detail::Hook& hook : definition.hooks) stops.insert(hook.version);
  for (const lockstep::detail::Drop& drop : definition.drops) stops.insert({drop.since - 1, drop.since});
  std::erase_if(stops, [from, to](std::uint32_t stop) { return stop <= from || stop > to; });
  return stops;
}

}  // namespace sim::service
