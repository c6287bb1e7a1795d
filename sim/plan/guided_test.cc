#include "sim/plan/guided.h"

#include <doctest/doctest.h>

#include <string>

#include "core/base/mark.h"
#include "sim/plan/trace.h"

namespace sim {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kGuidedRound = Guided::kRoundSeeds;
constexpr std::uint64_t kRareSeed = 5;

// The size `origin` records the seed that a plan comes from.
struct LabelledScenario final : Scenario {
  std::string_view name() const override { return "labelled"; }
  Plan draw_plan(std::uint64_t seed) const override {
    Plan plan;
    plan.seed = seed;
    plan.members = 3;
    plan.faults_until = 50s;
    plan.sizes["origin"] = seed;
    plan.actions = {{0, ActionKind::lost_disk, 1s}, {1, ActionKind::process_kill, 40s, 1s}};
    return plan;
  }
  base::Result<std::unique_ptr<Tenant>> make_tenant(const Plan& /*plan*/, Findings& /*findings*/) const override {
    return base::fail(base::Code::invalid, "these plans are not run");
  }
};

// The varied plans of the second round. In the first round every run reached a common probe, and kRareSeed a rare one at `rare_at`.
std::vector<Plan> second_round(base::Duration rare_at, VerdictKind rare_verdict = VerdictKind::pass, bool is_reversed = false) {
  const LabelledScenario scenario;
  Guided guided(scenario);
  guided.begin_round(0, kGuidedRound);
  for (std::uint64_t i = 0; i < kGuidedRound; ++i) {
    const std::uint64_t seed = is_reversed ? kGuidedRound - 1 - i : i;
    CHECK_FALSE(guided.is_varied(seed));
    Outcome outcome;
    outcome.sightings = {{base::Mark::read_parked, 0, 2s}};
    if (seed == kRareSeed) {
      outcome.sightings.push_back({base::Mark::snapshot_was_old, 2, rare_at});
      outcome.verdict.kind = rare_verdict;
    }
    guided.on_outcome(seed, outcome);
  }
  guided.begin_round(kGuidedRound, kGuidedRound);
  std::vector<Plan> plans;
  for (std::uint64_t seed = kGuidedRound; seed < 2 * kGuidedRound; ++seed) {
    if (guided.is_varied(seed)) plans.push_back(guided.draw_plan(seed));
    else CHECK_EQ(guided.draw_plan(seed).sizes.at("origin"), seed);
  }
  REQUIRE_EQ(plans.size(), kGuidedRound / 2);
  return plans;
}

}  // namespace

TEST_CASE("a guided search varies the plan with the rarest probe, by a new seed or by a fault after the probe") {
  std::size_t with_fault = 0;
  for (const Plan& plan : second_round(20s)) {
    CHECK_EQ(plan.sizes.at("origin"), kRareSeed);
    CHECK_EQ(contradiction(plan), "");
    REQUIRE_EQ(plan.actions.size(), plan.seed == kRareSeed ? 3 : 2);
    if (plan.seed != kRareSeed) continue;
    ++with_fault;
    const Action& added = plan.actions[1];
    CHECK_EQ(added.id, 2);
    CHECK_EQ(added.kind, ActionKind::process_kill);
    CHECK_GT(added.at, 20s);
    CHECK_LT(added.at, 21100ms);
  }
  CHECK_GT(with_fault, 0);
  CHECK_LT(with_fault, kGuidedRound / 2);
}

TEST_CASE("a guided search adds no fault to the recovery phase") {
  for (const Plan& plan : second_round(50s)) {
    CHECK_EQ(plan.actions.size(), 2);
    CHECK_NE(plan.seed, kRareSeed);
  }
}

TEST_CASE("a guided search varies no run that failed, and the order of outcomes does not matter") {
  const std::vector<Plan> forward = second_round(20s, VerdictKind::safety);
  const std::vector<Plan> backward = second_round(20s, VerdictKind::safety, true);
  for (std::size_t i = 0; i < forward.size(); ++i) {
    CHECK_NE(forward[i].sizes.at("origin"), kRareSeed);
    CHECK_EQ(encode(Trace{forward[i], {}, {}, {}}), encode(Trace{backward[i], {}, {}, {}}));
  }
}

}  // namespace sim
