// apps/lib/runs/campaign/earlier.h: the failures of earlier campaigns, which a campaign replays first.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/runs/program.h"
#include "sim/plan/trace.h"
#include "sim/system_under_test.h"

namespace runs::campaign::inline lockstep_internal {

// A scenario that has the trace's plan for every seed, so that a RunPool can replay it.
class EarlierTrace final : public sim::Scenario {
 public:
  EarlierTrace(std::string file, sim::Trace trace, const sim::Scenario* scenario)
      : file_(std::move(file)), trace_(std::move(trace)), scenario_(scenario) {}

  const std::string& file() const { return file_; }
  const sim::Trace& trace() const { return trace_; }
  // Returns false if the file is not a trace, or is one of a scenario that the program does not have.
  bool can_run() const { return scenario_ != nullptr; }

  std::string_view name() const override { return trace_.plan.scenario; }
  sim::Plan draw_plan(std::uint64_t /*seed*/) const override { return trace_.plan; }
  base::Result<std::unique_ptr<sim::SystemUnderTest>> make_tenant(const sim::Plan& plan, sim::Findings& findings) const override {
    return scenario_->make_tenant(plan, findings);
  }

 private:
  const std::string file_;
  const sim::Trace trace_;
  const sim::Scenario* const scenario_;
};

// The traces at or below `paths`, except those below `own`. A plan that several files have is listed once. Shrunk traces come first.
std::vector<std::unique_ptr<EarlierTrace>> earlier_traces(const Program& program, const std::vector<std::filesystem::path>& paths,
                                                          const std::filesystem::path& own);

}  // namespace runs::campaign
