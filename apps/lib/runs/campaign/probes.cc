#include "apps/lib/runs/campaign/probes.h"

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "apps/lib/runs/marks.h"
#include "apps/lib/runs/rare_probes.h"
#include "apps/lib/runs/report_page.h"
#include "sim/probes.h"

namespace runs::campaign::inline lockstep_internal {

namespace {

// The comment behind the probe's name in core/base/mark.h.
std::string_view comment_of_probe(const std::string& name) {
  const std::string_view source = page_assets::kMarks;
  const std::size_t line = source.find("\n  " + name + ",");
  if (line == std::string_view::npos) return {};
  const std::size_t begin = source.find("// ", line) + 3;
  return source.substr(begin, source.find('\n', begin) - begin);
}

}  // namespace

void list_probes(const Program& program, const std::vector<const sim::Scenario*>& scenarios, std::map<std::string, Probe>& probes) {
  // A few plans of each scenario show whether it has clusters, and changes of their membership.
  constexpr std::uint64_t kSampleSeeds = 4;
  MarkTotals totals(program.runs_etcd);
  for (const sim::Scenario* const scenario : scenarios) {
    for (std::uint64_t seed = 1; seed <= kSampleSeeds; ++seed) totals.add(scenario->draw_plan(seed), {});
  }
  for (const base::Mark mark : totals.wanted()) {
    const std::string name(base::to_text(mark));
    std::string& note = probes[name].note;
    note = comment_of_probe(name);
    if (!why_rare(mark).empty()) note.append(". It is rare, because it needs this: ").append(why_rare(mark));
  }
}

void count_probes(const sim::Outcome& outcome, std::map<std::string, Probe>& probes) {
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    if (outcome.marks[mark] > 0) ++probes[std::string(base::to_text(mark))].runs;
  }
  for (const auto& [name, count] : outcome.counts) {
    if (name.starts_with(sim::kProbePrefix) || name.starts_with(sim::kWarningPrefix)) probes[name].runs += count > 0 ? 1 : 0;
  }
}

}  // namespace runs::campaign
