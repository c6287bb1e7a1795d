#include "apps/runs/report_text.h"

#include <cstddef>
#include <map>

#include "core/base/time.h"
#include "sim/report/words.h"

namespace runs::inline lockstep_internal {

std::string report_text(const sim::Story& story) {
  constexpr std::size_t kLinesMax = 50;
  std::multimap<base::Duration, std::string> lines;
  for (const sim::StoryFault& fault : story.faults) lines.emplace(fault.begin, fault.text);
  for (const auto& fault : story.single_faults) lines.emplace(fault.when.at, fault.text);
  for (const sim::StoryOperation& operation : story.operations) {
    const std::string result = operation.ended.turn == 0 ? "no response yet" : operation.answer;
    lines.emplace(operation.asked.at, "client " + std::to_string(operation.name.client) + ": " + operation.what + " -> " + result);
  }
  if (lines.size() > kLinesMax) return {};
  std::string text;
  for (const auto& [at, line] : lines) text += "  at " + sim::seconds_text(at) + ", " + line + "\n";
  return text;
}

}  // namespace runs
