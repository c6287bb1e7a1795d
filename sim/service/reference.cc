#include "sim/service/reference.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "lockstep/encoding.h"
#include "lockstep/text.h"

namespace sim::service {

namespace {

using lockstep::detail::Check;
using lockstep::detail::definition_of;

// Timers that set themselves again never end.
constexpr int kLastTimersMax = 2000;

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

// Members hash the changes in their order, and sessions store the error's message.
bool is_same_effect(const Execution& one, const Execution& other) {
  return one.answer == other.answer && one.error_message == other.error_message && one.changes == other.changes &&
         one.waits_for.has_value() == other.waits_for.has_value();
}

}  // namespace

std::string_view Reference::promise(std::string_view oracle) {
  if (oracle == kHandlers) return "a handler returns a response or an error, and throws no exception";
  if (oracle == kDeterminism) return "a handler depends only on its arguments and the tables";
  if (oracle == kVersions) return "a new release behaves like the previous one until the cluster has adopted its version";
  if (oracle == kModel) return "the service behaves like its model";
  if (oracle == kWaitingCalls) return "a waiting call continues once its handler can succeed";
  if (oracle == kInvariants) return "the service's invariants hold after every write and every timer";
  if (oracle == kConditions) return "the service's liveness conditions become true once the clients have stopped";
  return {};
}

Reference::Reference(const Workload& workload, Findings& findings, Counts& counts)
    : workload_(workload),
      findings_(findings),
      counts_(counts),
      service_(workload.make_service()),
      previous_(workload.make_previous ? workload.make_previous() : nullptr),
      model_(workload.make_model ? workload.make_model() : nullptr),
      has_maps_(declares_map(*google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(workload.definition().name)->file())) {
  counts_.merge(workload.probes());
}

Execution Reference::fire(const std::string& table, const std::string& key) { return perform(Step{nullptr, table, key}); }

std::set<Answer> Reference::read(const Call& call) {
  std::set<Answer> answers = {perform(call).answer};
  if (const std::optional<Execution> old = runs_previous() ? run(*previous_, tables_, {&call}) : std::nullopt) answers.insert(old->answer);
  return answers;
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
  if (step.call != nullptr) {
    if (find_method(definition, step.call->method->name) == nullptr) return std::nullopt;
    return execute(service, tables, moment, *step.call);
  }
  if (find_table(definition, step.table) == nullptr) return std::nullopt;
  const Change timer{step.table, step.key, find_row(tables, step.table, step.key)};
  const Change removal{step.table, step.key, std::nullopt};
  apply_changes({removal}, tables);
  Execution execution = execute_timer(service, tables, moment, step.table, step.key);
  apply_changes({timer}, tables);
  execution.changes.insert(execution.changes.begin(), removal);
  return execution;
}

Execution Reference::perform(const Step& step) {
  Execution own = *run(*service_, tables_, step);
  if (!own.bug.empty()) report(kHandlers, own.bug + " (in " + step_text(step) + ")");
  check_determinism(step, own);
  compare_with_previous(step, own);
  if (step.call != nullptr && own.answer.code == 0 && !own.waits_for) ++counts_[success_count(*step.call->method)];

  // The calls that wait before this step, and that it does not wake. Both trials see the same time, so only the rows make a difference.
  std::vector<const Call*> sleepers;
  for (const auto& [client, call] : waiting_) {
    const std::optional<std::string> condition = own.changes.empty() ? std::nullopt : trial(call).waits_for;
    if (condition && std::find(own.notified.begin(), own.notified.end(), *condition) == own.notified.end()) sleepers.push_back(&call);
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

bool Reference::runs_previous() const { return previous_ != nullptr && moment.version <= definition_of(*previous_).version; }

// Each member parses the request and the rows for itself, and protobuf gives each copy of a map another order. Current protobuf derives that
// order from the address of the map's hash table, so each repetition keeps blocks of those sizes, and the next one gets other addresses.
void Reference::check_determinism(const Step& step, const Execution& own) {
  std::vector<std::vector<void*>> kept_blocks;
  for (std::size_t repetition = 0; repetition < (has_maps_ ? kRepetitionsWithMaps : 1); ++repetition) {
    for (std::size_t size = 2; has_maps_ && size <= 64; size *= 2) kept_blocks.emplace_back(size);
    const Call call = step.call != nullptr ? with_copied_request(*step.call) : Call();
    const Execution again = *run(*workload_.make_service(), tables_, {step.call != nullptr ? &call : nullptr, step.table, step.key});
    if (is_same_effect(own, again)) continue;
    return report(kDeterminism, "a handler did something else in a new object of the service, with the same tables and arguments (" +
                                    contrast_text(step, again, own) +
                                    "); it must not use clocks, random numbers or variables outside the tables" +
                                    (has_maps_ ? ", and must iterate over a protobuf map with lockstep::sorted_map" : ""));
  }
}

void Reference::compare_with_previous(const Step& step, const Execution& own) {
  if (!runs_previous() || (step.call != nullptr && !step.call->method->is_write)) return;
  const std::optional<Execution> old = run(*previous_, tables_, step);
  if (!old || is_same_effect(own, *old)) return;
  report(kVersions, "a handler differs from the previous release before the cluster has adopted the new version (" +
                        contrast_text(step, own, *old) + "); test `at.version` in the handler");
}

// Requires: the service's changes are applied.
void Reference::compare_with_model(const Step& step, const Execution& own) {
  if (model_ == nullptr) return;
  const std::optional<Execution> expected = run(*model_, model_tables_, step);
  if (expected && !expected->bug.empty()) return report(kModel, "in the model, " + expected->bug + " (in " + step_text(step) + ")");
  if (expected && (own.answer != expected->answer || own.waits_for.has_value() != expected->waits_for.has_value())) {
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
  for (const Check& check : workload_.checks) {
    if (check.kind == Check::Kind::sometimes && check.holds && holds(check)) ++counts_[probe_count(check.name)];
    if (check.kind != Check::Kind::always || holds(check)) continue;
    report(kInvariants,
           "the invariant \"" + check.name + "\" does not hold (after " + step_text(step) + ": " + effect_text(step, own) + ")");
  }
}

bool Reference::holds(const Check& check) {
  bool result = false;
  const Execution execution =
      execute_reader(*service_, tables_, moment, [&](const lockstep::Read& at) { result = check.holds(*service_, at); });
  if (!execution.bug.empty()) report(kInvariants, "the predicate \"" + check.name + "\" failed: " + execution.bug);
  return result;
}

void Reference::finish() {
  // The model's members cannot be restored, so it takes no part.
  auto present = std::tuple(tables_, moment, std::exchange(waiting_, {}), std::move(model_));
  check_conditions();
  std::tie(tables_, moment, waiting_, model_) = std::move(present);
}

void Reference::check_conditions() {
  std::vector<const Check*> open;
  for (const Check& check : workload_.checks) {
    if (check.kind == Check::Kind::eventually) open.push_back(&check);
  }
  for (int fired = 0; findings_.is_clean(); ++fired) {
    std::erase_if(open, [this](const Check* check) { return holds(*check); });
    if (open.empty()) return;
    const std::optional<Timer> timer = first_timer();
    if (!timer || fired == kLastTimersMax) break;
    const lockstep::Duration passed = std::max(timer->deadline, moment.now) - moment.now;
    moment = {moment.index + 2, moment.version, moment.now + passed, moment.wall_time + passed};
    fire(timer->table, timer->key);
  }
  if (!findings_.is_clean()) return;
  Changes rows;
  for (const auto& [table, all] : tables_) {
    for (const auto& [key, value] : all) rows.push_back({table, key, value});
  }
  const std::string why = first_timer() ? std::to_string(kLastTimersMax) + " more timers have fired" : "no timer is left";
  // This does not depend on the cluster's recovery, so it is not a liveness verdict, which lost disks would excuse.
  findings_.safety(kConditions, "the condition \"" + open.front()->name +
                                    "\" does not become true, although the clients have stopped and " + why + " (" +
                                    (rows.empty() ? "no rows" : changes_text(workload_.definition(), rows)) + ")");
}

std::string Reference::step_text(const Step& step) const {
  return step.call != nullptr ? call_text(*step.call) : "the timer " + row_name(workload_.definition(), step.table, step.key);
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
