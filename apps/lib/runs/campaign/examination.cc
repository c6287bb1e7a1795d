#include "apps/lib/runs/campaign/examination.h"

#include <cstdio>

#include "apps/lib/runs/campaign/directory.h"
#include "apps/lib/runs/commands.h"

namespace runs::campaign::inline lockstep_internal {

void examine(const Program& program, const std::filesystem::path& directory, const std::string& id, const ShrinkLimits& limits) {
  Arguments report;
  report.file = finding_file(directory, id, kTraceSuffix).string();
  report.output = finding_file(directory, id, kReportSuffix).string();
  report.hang_seconds = limits.hang_seconds;
  const base::Result<sim::Trace> trace = read_trace(report.file);
  if (!trace) return;
  // The trace of a run that is not deterministic has a verdict that no single run can repeat.
  if (trace->verdict.oracle != kDigestOracle) {
    const SmallerTrace smaller = shrink_isolated(scenario_named(program, trace->plan.scenario), *trace, limits, nullptr);
    const std::filesystem::path file = finding_file(directory, id, kSmallTraceSuffix);
    if (replace_file(file, sim::encode(smaller.trace))) report.file = file.string();
  }
  if (std::freopen("/dev/null", "w", stdout) != nullptr) run_report(program, report);
}

}  // namespace runs::campaign
