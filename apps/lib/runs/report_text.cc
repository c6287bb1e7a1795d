#include "apps/lib/runs/report_text.h"

#include <algorithm>
#include <cstddef>

#include "core/base/time.h"
#include "sim/report/words.h"

namespace runs::inline lockstep_internal {

std::vector<sim::StoryStep> application_steps(const sim::Story& story, std::size_t count_max) {
  std::vector<sim::StoryStep> steps = story.steps;
  const std::string fault_prefix = steps.empty() ? "" : "fault: ";
  for (const sim::StoryFault& fault : story.faults) steps.push_back({{fault.begin, 0}, fault_prefix + fault.text});
  for (const auto& fault : story.single_faults) steps.push_back({fault.when, fault_prefix + fault.text});
  for (const sim::StoryOperation& operation : story.operations) {
    const bool has_ended = operation.ended.turn != 0;
    std::string text = "client " + std::to_string(operation.name.client) + ": " + operation.what + " -> ";
    text += has_ended ? operation.answer : "no response yet";
    if (has_ended && !story.steps.empty()) text += " (ends at " + sim::seconds_text(operation.ended.at) + ")";
    steps.push_back({operation.asked, std::move(text)});
  }
  std::stable_sort(steps.begin(), steps.end(), [](const auto& one, const auto& other) { return one.when.at < other.when.at; });
  if (steps.size() <= count_max) return steps;

  const std::size_t omitted = steps.size() - count_max;
  steps.erase(steps.begin() + 1, steps.begin() + static_cast<std::ptrdiff_t>(omitted));
  steps.front() = {steps.front().when, "the first " + std::to_string(omitted) + " steps are not shown; `shrink` makes the run shorter"};
  return steps;
}

std::string report_text(const sim::Story& story) {
  constexpr std::size_t kStepsMax = 50;
  const std::vector<sim::StoryStep> steps = application_steps(story, kStepsMax);
  if (steps.size() > kStepsMax && story.steps.empty()) return {};
  std::string text;
  for (const sim::StoryStep& step : steps) {
    text += "  at " + sim::seconds_text(step.when.at) + ", " + step.text + "\n";
    for (const std::string& row : step.rows) text += "      " + row + "\n";
  }
  return text;
}

}  // namespace runs
