#include "apps/lib/runs/isolated_shrink.h"

#include <algorithm>
#include <vector>

#include "apps/lib/runs/isolated_run.h"

namespace runs::inline lockstep_internal {

namespace {

// Each candidate that hangs costs the whole limit, so a trace that hangs is shrunk with a short one.
constexpr double kCandidateHangSeconds = 1;

class IsolatedRunner final : public sim::PlanRunner {
 public:
  IsolatedRunner(const sim::Scenario& scenario, double hang_seconds, double cpu_seconds_max)
      : scenario_(scenario), hang_seconds_(hang_seconds), cpu_seconds_max_(cpu_seconds_max) {}

  Result run(const sim::Plan& plan, base::Duration until) override {
    // A plan from which a machine was removed may have operations that its clients cannot perform.
    sim::Findings findings;
    if (!scenario_.make_tenant(plan, findings)) return {};
    // A candidate may crash, for example with sizes that do not fit together. Its assertion would only confuse the user.
    const RunReport report = run_isolated(scenario_, plan, {hang_seconds_, Hits::dropped, until, Stderr::hidden});
    return {report.outcome.verdict, report.outcome.simulated};
  }

  // The result is empty for a run that ends its process.
  std::vector<std::uint64_t> hits(const sim::Plan& plan) override {
    return run_isolated(scenario_, plan, {hang_seconds_, Hits::kept, {}, Stderr::hidden}).hits;
  }

  bool is_out_of_time() const override { return cpu_seconds_max_ > 0 && cpu_seconds_spent() - cpu_at_start_ >= cpu_seconds_max_; }

 private:
  const sim::Scenario& scenario_;
  const double hang_seconds_;
  const double cpu_seconds_max_;
  const double cpu_at_start_ = cpu_seconds_spent();
};

}  // namespace

SmallerTrace shrink_isolated(const sim::Scenario& scenario, const sim::Trace& failing, const ShrinkLimits& limits,
                             sim::ShrinkProgress* progress) {
  const bool hangs = failing.verdict.oracle == kHangOracle;
  IsolatedRunner runner(scenario, hangs ? std::min(limits.hang_seconds, kCandidateHangSeconds) : limits.hang_seconds, limits.cpu_seconds);
  const sim::Shrunk shrunk = sim::shrink(failing.plan, failing.verdict, limits.runs, runner, progress);
  const sim::Outcome last = run_isolated(scenario, shrunk.plan, {.hang_seconds = limits.hang_seconds, .errors = Stderr::hidden}).outcome;
  if (!sim::is_alike(last.verdict, failing.verdict)) return {failing, shrunk.runs};
  return {{shrunk.plan, last.verdict, last.digest, failing.build}, shrunk.runs};
}

}  // namespace runs
