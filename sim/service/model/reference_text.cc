// The part of the reference (reference.h) that describes its steps, for findings, reports and debuggers.
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "sim/service/model/reference.h"

namespace sim::service::inline lockstep_internal {

// Returns the step's place in the log.
std::string Reference::begin_step(const Step& step) {
  if (std::exchange(counted_entry_, moment.entry) != moment.entry) handler_count_ = 0;
  std::string place = base::to_text(moment.entry);
  if (++handler_count_ > 1) place += "." + std::to_string(handler_count_);
  if (!workload_.before_handler) return place;

  const Definition& definition = workload_.definition();
  if (step.call != nullptr) workload_.before_handler(place, step.call->method->address);
  else if (step.kind == Step::Kind::hook) workload_.before_handler(place, find_hook(definition, step.name)->address);
  else workload_.before_handler(place, find_table(definition, step.name)->handler_address);
  return place;
}

void Reference::describe_step(const std::string& place, const Step& step, const Execution& own) {
  if (!listener_) return;
  std::string what = moment.entry == base::LogIndex() ? "" : "entry " + place + ": ";
  what += step_text(step);
  if (step.call != nullptr) what += " by " + lockstep::detail::string_text(step.call->caller) + " -> " + result_text(*step.call, own);
  else what += own.waits_for ? " waits for an index" : own.bug.empty() ? " runs" : " fails";

  what += " (at.now " + lockstep::detail::value_text(moment.now) + ", at.index " + std::to_string(moment.index);
  if (workload_.definition().version > 1) what += ", at.version " + std::to_string(moment.version);
  describe(what + ")", own.changes);
}

void Reference::describe(std::string what, const Changes& changes) {
  constexpr std::size_t kRowsDescribedMax = 12;
  if (!listener_) return;
  if (last_descriptions_left_) {
    if (--*last_descriptions_left_ == 0) listener_("further steps after the run are not shown", {});
    if (*last_descriptions_left_ <= 0) return;
    what.insert(0, "after the run, ");
  }

  std::vector<std::string> rows;
  std::size_t count = 0;
  for (const Change& change : changes) {
    if (!change.table.starts_with('$') && ++count <= kRowsDescribedMax) rows.push_back(changes_text(workload_.definition(), {change}));
  }
  if (count > kRowsDescribedMax) rows.push_back("and " + std::to_string(count - kRowsDescribedMax) + " more changes");
  listener_(std::move(what), std::move(rows));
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
