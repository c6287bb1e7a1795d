#include "apps/lib/runs/campaign/summary.h"

#include "apps/lib/runs/campaign/blind_spots.h"
#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/shell_word.h"
#include "core/base/format.h"
#include "sim/probes.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

std::string counts_text(const Counts& counts) {
  std::string text;
  for (const auto& [name, count] : counts) text.append(text.empty() ? "" : ", ").append(name).append(": ").append(std::to_string(count));
  return text;
}

}  // namespace

std::string count_text(std::uint64_t count, std::string_view noun) {
  return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

std::string duration_text(double seconds) {
  if (seconds < 120) return base::format("{:.0f} s", seconds);
  if (seconds < 7200) return base::format("{:.1f} min", seconds / 60);
  return base::format("{:.2f} h", seconds / 3600);
}

std::string origin_text(const Finding& finding) {
  std::string text = "seed " + std::to_string(finding.seed) + " of " + finding.scenario;
  if (finding.strategy == kEarlier) return text + " (an earlier trace)";
  return finding.strategy == "seeds" ? text : text + " (" + finding.strategy + ")";
}

std::string failures_text(const Finding& finding) { return counts_text(finding.failures); }

std::string replays_text(const Results& totals) {
  Counts outcomes;
  for (const auto& [file, outcome] : totals.replays) ++outcomes[outcome];
  return outcomes.empty() ? "" : count_text(totals.replays.size(), "earlier trace") + " (" + counts_text(outcomes) + ")";
}

std::string best_trace(const MergedFinding& finding) {
  if (!finding.has_trace && !finding.has_small_trace) return {};
  return finding_file({}, finding.id, finding.has_small_trace ? kSmallTraceSuffix : kTraceSuffix).string();
}

std::vector<std::string> unreached_probes(const Results& totals) {
  std::vector<std::string> names;
  for (const auto& [name, probe] : totals.probes) {
    if (probe.runs == 0) names.push_back(name);
  }
  return names;
}

std::string summary_text(const Merged& merged, const std::filesystem::path& output) {
  const Results& totals = merged.totals;
  const std::size_t probes = totals.probes.size();
  std::string text = "campaign " + std::to_string(totals.seed) + ": " + count_text(totals.runs(), "run") + " in " +
                     duration_text(totals.search_cpu_seconds()) + " of CPU time, " + count_text(merged.findings.size(), "finding") + ", " +
                     std::to_string(probes - unreached_probes(totals).size()) + " of " + count_text(probes, "probe") + " reached\n";
  text += blind_spots_text(totals);
  if (!totals.replays.empty()) text += "replayed " + replays_text(totals) + "\n";
  for (const auto& [name, probe] : totals.probes) {
    if (name.starts_with(sim::kWarningPrefix)) text += name + " (in " + count_text(probe.runs, "run") + ")\n";
  }
  for (const MergedFinding& one : merged.findings) {
    const Finding& finding = one.finding;
    text.append(std::to_string(sum_of(finding.failures))).append(" failed (").append(finding.oracle).append("): ");
    text.append(finding.message).append("\n");
    if (best_trace(one).empty()) continue;
    text.append("  replay: ").append(totals.program).append(" replay ");
    text.append(shell_word((output / best_trace(one)).string())).append("\n");
  }
  for (const std::string& gap : merged.gaps) text.append(gap).append("\n");
  return text + "page: " + (output / "index.html").string() + "\n";
}

}  // namespace runs::campaign
