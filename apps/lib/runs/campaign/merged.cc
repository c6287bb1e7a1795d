#include "apps/lib/runs/campaign/merged.h"

#include <algorithm>
#include <set>
#include <system_error>
#include <utility>

#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/campaign/summary.h"
#include "core/base/format.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

void add_totals(const Results& shard, Results& totals) {
  totals.program = shard.program;
  totals.build = shard.build;
  totals.started_at = totals.started_at == 0 ? shard.started_at : std::min(totals.started_at, shard.started_at);
  totals.wall_seconds = std::max(totals.wall_seconds, shard.wall_seconds);
  totals.examining_cpu_seconds += shard.examining_cpu_seconds;
  totals.replays.insert(shard.replays.begin(), shard.replays.end());
  for (const auto& [name, search] : shard.searches) {
    SearchTotals& sum = totals.searches[name];
    sum.scenario = search.scenario;
    sum.strategy = search.strategy;
    sum.runs += search.runs;
    sum.failures += search.failures;
    sum.cpu_seconds += search.cpu_seconds;
    sum.simulated_seconds += search.simulated_seconds;
    sum.pairs_tried += search.pairs_tried;
    sum.pairs_left += search.pairs_left;
  }
  for (const auto& [name, runs] : shard.exemptions) totals.exemptions[name] += runs;
  for (const auto& [name, runs] : shard.features) totals.features[name] += runs;
  for (const auto& [name, runs] : shard.feature_pairs) totals.feature_pairs[name] += runs;
  for (const auto& [name, probe] : shard.probes) {
    totals.probes[name].runs += probe.runs;
    if (!probe.note.empty()) totals.probes[name].note = probe.note;
  }
}

// The example comes from a shard that has examined the finding, if there is one.
void add_findings(const ShardResults& shard, std::map<std::string, MergedFinding>& findings) {
  for (const auto& [id, finding] : shard.results.findings) {
    MergedFinding& merged = findings[id];
    Counts failures = merged.finding.failures;
    for (const auto& [scenario, count] : finding.failures) failures[scenario] += count;
    if (merged.id.empty() || (finding.is_examined && !merged.finding.is_examined)) merged = {id, finding, shard.directory};
    merged.finding.failures = std::move(failures);
  }
}

// "shard 3 of 8 is missing", or "shards 3 to 5 of 8 are missing".
std::string missing_text(std::uint64_t first, std::uint64_t last, std::uint64_t all) {
  const std::string of = " of " + std::to_string(all);
  if (first == last) return "shard " + std::to_string(first) + of + " is missing: it has left no results";
  return base::format("shards {} to {}{} are missing: they have left no results", first, last, of);
}

// Returns false if the shard has no such file.
base::Result<bool> copy_finding_file(const MergedFinding& finding, std::string_view suffix, const std::filesystem::path& output) {
  const std::filesystem::path from = finding_file(finding.directory, finding.id, suffix);
  const std::filesystem::path to = finding_file(output, finding.id, suffix);
  std::error_code error;
  if (!std::filesystem::exists(from, error)) return false;
  if (std::filesystem::equivalent(from, to, error)) return true;
  std::filesystem::create_directories(to.parent_path(), error);
  std::filesystem::copy_file(from, to, std::filesystem::copy_options::overwrite_existing, error);
  if (error) return base::fail(base::Code::io, "cannot copy " + from.string() + " to " + to.string() + ": " + error.message());
  return true;
}

}  // namespace

Merged merge(const std::vector<ShardResults>& shards, std::uint64_t seed, std::uint64_t expected) {
  std::map<std::uint64_t, const ShardResults*> by_index;
  for (const ShardResults& shard : shards) {
    const ShardResults*& best = by_index[shard.results.shard];
    const auto progress = [](const ShardResults& one) { return std::pair(one.results.runs(), one.results.is_complete); };
    if (best == nullptr || progress(shard) > progress(*best)) best = &shard;
  }

  Merged merged;
  merged.totals.seed = seed;
  merged.totals.shards = expected;
  std::map<std::string, MergedFinding> findings;
  std::set<std::string> executables;
  std::uint64_t next_index = 0;
  for (const auto& [index, shard] : by_index) {
    const Results& results = shard->results;
    if (index > next_index) merged.gaps.push_back(missing_text(next_index, index - 1, expected));
    next_index = index + 1;
    const std::string name = base::format("shard {} of {}", index, expected);
    if (!results.is_complete) merged.gaps.push_back(name + " did not finish: its results end after " + count_text(results.runs(), "run"));
    else if (results.runs() == 0) merged.gaps.push_back(name + " completed no run");
    else ++merged.complete_shards;
    add_totals(results, merged.totals);
    add_findings(*shard, findings);
    executables.insert(results.executable);
  }
  if (next_index < expected) merged.gaps.push_back(missing_text(next_index, expected - 1, expected));
  merged.executables = executables.size();

  for (auto& [id, finding] : findings) merged.findings.push_back(std::move(finding));
  std::stable_sort(merged.findings.begin(), merged.findings.end(),
                   [](const MergedFinding& a, const MergedFinding& b) { return sum_of(a.finding.failures) > sum_of(b.finding.failures); });
  return merged;
}

base::Status write_merged(Merged& merged, const std::filesystem::path& output) {
  for (MergedFinding& finding : merged.findings) {
    for (const auto& [suffix, has_file] :
         {std::pair(kTraceSuffix, &finding.has_trace), std::pair(kSmallTraceSuffix, &finding.has_small_trace),
          std::pair(kReportSuffix, &finding.has_report)}) {
      const base::Result<bool> copied = copy_finding_file(finding, suffix, output);
      if (!copied) return base::fail(copied.error());
      *has_file = *copied;
    }
  }
  if (base::Status written = replace_file(output / "junit.xml", campaign_junit(merged)); !written) return written;
  return replace_file(output / "index.html", campaign_page(merged));
}

}  // namespace runs::campaign
