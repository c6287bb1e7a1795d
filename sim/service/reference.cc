#include "sim/service/reference.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "lockstep/encoding.h"
#include "lockstep/text.h"
#include "sim/service/index_check.h"

namespace sim::service::inline lockstep_internal {

namespace {

using lockstep::detail::Check;
using lockstep::detail::definition_of;

// Two copies of a map with two entries have the same order about every second time.
constexpr std::size_t kRepetitionsWithMaps = 8;

bool declares_map(const google::protobuf::Descriptor& type) {
  for (int i = 0; i < type.nested_type_count(); ++i) {
    if (declares_map(*type.nested_type(i))) return true;
  }
  return type.map_key() != nullptr;
}

// With the files that it imports.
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
          update_indexes(definition, id, row.key, puts ? std::optional<std::string_view>(*row.value) : std::nullopt);
          if (puts) definition.rows->put(id, row.key, *row.value);
          else if (table->on_timer) definition.rows->set_timer(id, row.key, std::nullopt);
          else definition.rows->erase(id, row.key);
        }
      }
    });
    apply_changes(execution.changes, tables);
    return execution;
  };
  Execution own = edit_in(*service_, tables_);
  if (own.changes.empty()) return own;
  if (model_ != nullptr) edit_in(*model_, model_tables_);
  check_state({Step::Kind::hook, nullptr, "an operator's edit"}, own);
  return own;
}

Tables Reference::take_dropped_tables() {
  Tables dropped;
  for (const lockstep::detail::Drop& drop : workload_.definition().drops) {
    if (drop.since > moment.version) continue;
    for (const std::string& name : {drop.name, "$" + drop.name + ".state", "$" + drop.name + ".fill"})
      dropped.insert(tables_.extract(name));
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
  constexpr std::uint32_t kFakeCallsMax = 50;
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
  return fakes_.deliver(request.outbox, request.value.request, {request.value.key, fakes_.call_count(request.value.key) + 1});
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

// nullopt: this implementation has no handler for the step.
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
      const lockstep::Time retry = moment.now + lockstep::detail::kTimerRetryDelay;
      if (execution.waits_for) execution.changes.push_back({step.name, step.key, lockstep::detail::encode(retry)});
      return execution;
    }
    case Step::Kind::hook: {
      const lockstep::detail::Hook* const hook = find_hook(definition, step.name);
      if (hook == nullptr) break;
      const ::service::WatchedHandler watched(moment.watch, {"version", step.name, {}, moment.entry});
      Execution execution = execute_uncalled(service, tables, moment, hook->run);
      if (execution.waits_for) execution.bug = "a version's handler uses an index that is being filled; start a task instead";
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
  Execution own = *run(*service_, tables_, step);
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
  apply_changes(own.changes, tables_);
  compare_with_model(step, own);
  if (!own.changes.empty()) check_state(step, own);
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
  for (std::size_t repetition = 0; repetition < (has_maps_ ? kRepetitionsWithMaps : 1); ++repetition) {
    for (std::size_t size = 2; has_maps_ && size <= 64; size *= 2) kept_blocks.emplace_back(size);
    const Call call = step.call != nullptr ? with_copied_request(*step.call) : Call();
    Step copy = step;
    if (step.call != nullptr) copy.call = &call;
    const Execution again = *run(*workload_.make_service(), tables_, copy);
    if (is_same_effect(own, again)) continue;
    return report(kDeterminism, "a handler did something else in a new object of the service, with the same tables and arguments (" +
                                    contrast_text(step, again, own) +
                                    "); it must not use clocks, random numbers, flags or variables outside the tables" +
                                    (has_maps_ ? ", and must iterate over a protobuf map with lockstep::sorted_map" : ""));
  }
}

void Reference::compare_with_previous(const Step& step, const Execution& own) {
  if (!runs_previous(moment) || (step.call != nullptr && !step.call->method->is_write)) return;
  const std::optional<Execution> old = run(*previous_, tables_, step);
  if (!old || is_same_effect(own, *old)) return;
  report(kVersions, "a handler differs from the previous release before the cluster has adopted the new version (" +
                        contrast_text(step, own, *old) + "); test `at.version` in the handler");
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

void Reference::check_state(const Step& step, const Execution& own) {
  if (const std::string wrong = check_indexes(workload_.definition(), tables_, own.changes); !wrong.empty()) {
    return report(kIndexes, wrong + " (after " + step_text(step) + ")");
  }
  // The user's checks need not know the versions through which a new cluster passes, nor the moment before a version's own hook.
  if (moment.version < workload_.definition().oldest_version || (step.kind == Step::Kind::hook && step.name.starts_with("index "))) return;
  for (const Check& check : workload_.checks) {
    if (check.uses_fakes && !is_simulated_) continue;
    if (check.kind == Check::Kind::sometimes && check.holds && holds(check)) ++counts_[probe_count(check.name)];
    if (check.kind != Check::Kind::always || holds(check)) continue;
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
  return result;
}

std::string Reference::step_text(const Step& step) const {
  const Definition& definition = workload_.definition();
  switch (step.kind) {
    case Step::Kind::call: break;
    case Step::Kind::timer:
      return (find_table(definition, step.name)->has_tasks ? "the task " : "the timer ") + row_name(definition, step.name, step.key);
    case Step::Kind::hook: return step.name;
    case Step::Kind::result:
      return "the result handler of the outbox request " + row_name(definition, step.name, step.key) + " with the response " +
             find_outbox(definition, step.name)->response_text(step.response);
  }
  return call_text(*step.call);
}

// Names only the first difference.
std::string Reference::contrast_text(const Step& step, const Execution& one, const Execution& other) const {
  if (step.call != nullptr && result_text(*step.call, one) != result_text(*step.call, other)) {
    return step_text(step) + " gives " + result_text(*step.call, one) + " instead of " + result_text(*step.call, other);
  }
  const auto [first, second] = std::mismatch(one.changes.begin(), one.changes.end(), other.changes.begin(), other.changes.end());
  if (first == one.changes.end() && second == other.changes.end()) return step_text(step) + " gives results that differ near their end";
  const auto text = [this](Changes::const_iterator change, const Changes& all) {
    return change == all.end() ? "nothing" : changes_text(workload_.definition(), {*change});
  };
  return "change " + std::to_string(first - one.changes.begin() + 1) + " of " + step_text(step) + " is " + text(first, one.changes) +
         " instead of " + text(second, other.changes);
}

std::string Reference::effect_text(const Step& step, const Execution& execution) const {
  std::string changes = changes_text(workload_.definition(), execution.changes);
  if (step.call == nullptr) return changes;
  return result_text(*step.call, execution) + (execution.changes.empty() ? "" : " with " + changes);
}

}  // namespace sim::service
