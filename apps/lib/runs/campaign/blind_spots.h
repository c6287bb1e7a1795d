// apps/lib/runs/campaign/blind_spots.h: what a campaign did not check: its exemptions, and the features that never ran together.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/runs/campaign/results.h"
#include "sim/run.h"

namespace runs::campaign::inline lockstep_internal {

struct ExemptionTotal {
  std::string name;
  std::optional<std::uint64_t> runs;  // nullopt if the campaign did not count it
  std::string reason;                 // empty if only another build has the exemption
};

void count_blind_spots(const sim::Outcome& outcome, Results& results);

// All exemptions, the most frequent first.
std::vector<ExemptionTotal> exemption_totals(const Results& totals);
// "backup, quota": the features that ran, but never with this one. Empty if this one never ran.
std::string never_ran_with(const Results& totals, const std::string& feature);
// Lines for the terminal. They omit the exemptions that never applied.
std::string blind_spots_text(const Results& totals);

}  // namespace runs::campaign
