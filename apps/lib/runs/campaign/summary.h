// apps/lib/runs/campaign/summary.h: the results of a campaign in words, for the terminal, the page and JUnit.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/campaign/merged.h"

namespace runs::campaign::inline lockstep_internal {

// Returns a text such as "1 run" or "2 runs".
std::string count_text(std::uint64_t count, std::string_view noun);
// "40 s", "12.5 min", "4.10 h"
std::string duration_text(double seconds);
// "seed 7 of cluster (sweep)"
std::string origin_text(const Finding& finding);
// Returns a text such as "cluster: 3, single: 1".
std::string failures_text(const Finding& finding);
// "2 earlier traces (passes: 1, still fails: 1)"; empty without any.
std::string replays_text(const Results& totals);
// The best trace of the finding, relative to the page; empty without any.
std::string best_trace(const MergedFinding& finding);
std::vector<std::string> unreached_probes(const Results& totals);

// `output` is the directory of the page.
std::string summary_text(const Merged& merged, const std::filesystem::path& output);

}  // namespace runs::campaign
