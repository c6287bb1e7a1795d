// sim/plan/focused_scenario.h: the focused runs of a scenario, as a scenario.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "sim/system_under_test.h"

namespace sim::inline lockstep_internal {

class FocusedScenario final : public Scenario {
 public:
  // `scenario` outlives it.
  explicit FocusedScenario(const Scenario& scenario) : scenario_(scenario) {}

  std::string_view name() const override { return scenario_.name(); }
  Plan draw_plan(std::uint64_t seed) const override { return scenario_.draw_focused_plan(seed); }
  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return scenario_.make_tenant(plan, findings);
  }

 private:
  const Scenario& scenario_;
};

}  // namespace sim
