#include "sim/plan/sweep.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "sim/plan/trace.h"

namespace sim {
namespace {

class SweptScenario final : public Scenario {
 public:
  std::string_view name() const override { return "swept"; }
  Plan draw_plan(std::uint64_t seed) const override {
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = 3;
    plan.rates = {{"disk.read_error", 10}};
    plan.broken = {{0, Ailment::down}};
    return plan;
  }
  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& /*plan*/, Findings& /*findings*/) const override {
    return nullptr;
  }
};

// Every run commits five times. An election follows any aimed fault.
std::vector<Plan> plans_of(Sweep& sweep) {
  std::vector<Plan> plans;
  for (std::uint64_t first = 1; first <= 2 * Sweep::kRoundSeeds || sweep.remaining() > 0; first += Sweep::kRoundSeeds) {
    sweep.begin_round(first, Sweep::kRoundSeeds);
    for (std::uint64_t seed = first; seed < first + Sweep::kRoundSeeds; ++seed) {
      plans.push_back(sweep.draw_plan(seed));
      Outcome outcome;
      outcome.events = sweep.is_aimed(seed) ? EventCounts{{"became_leader", 1}} : EventCounts{{"committed", 5}};
      sweep.on_outcome(seed, outcome);
    }
  }
  return plans;
}

std::vector<Plan> plans_of_a_sweep(std::vector<io::sim::FaultKind> without = {}) {
  const SweptScenario scenario;
  Sweep sweep(scenario, std::move(without));
  return plans_of(sweep);
}

}  // namespace

TEST_CASE("a whole sweep aims every fault at every event and target, with at most two faults and nothing after them") {
  std::map<std::string, std::set<std::tuple<ActionKind, Target, Shape, std::size_t>>> tried;
  for (const Plan& plan : plans_of_a_sweep()) {
    CHECK_EQ(contradiction(plan), "");
    CHECK((plan.rates.empty() && plan.broken.empty() && plan.actions.size() <= 2));
    if (plan.actions.empty()) continue;
    const Action& last = plan.actions.back();
    const Aim aim = last.aim.value_or(Aim());
    CHECK_EQ(plan.actions.size(), aim.event == "committed" ? 1 : 2);
    CHECK_LE(aim.occurrence, aim.event == "committed" ? 5 : 1);
    tried[aim.event].emplace(last.kind, aim.target, last.shape, last.others.size());
  }
  CHECK_EQ(tried["committed"].size(), 28);
  CHECK(tried["became_leader"] == tried["committed"]);
}

TEST_CASE("the shards of a sweep together try every pair, and no two try the same") {
  const SweptScenario scenario;
  for (const std::uint64_t shards : {3U, 40U}) {
    std::map<std::tuple<ActionKind, Target, Shape, std::size_t>, std::set<std::uint64_t>> shards_by_fault;
    for (std::uint64_t shard = 0; shard < shards; ++shard) {
      Sweep sweep(scenario, shard, shards, {});
      for (const Plan& plan : plans_of(sweep)) {
        if (plan.actions.size() != 1) continue;
        const Action& fault = plan.actions.front();
        shards_by_fault[{fault.kind, fault.aim.value_or(Aim()).target, fault.shape, fault.others.size()}].insert(shard);
      }
    }
    CHECK_EQ(shards_by_fault.size(), 28);
    CHECK(std::ranges::all_of(shards_by_fault, [](const auto& one) { return one.second.size() == 1; }));
  }
}

TEST_CASE("a sweep aims no fault of a kind that is left out") {
  for (const Plan& plan : plans_of_a_sweep({io::sim::FaultKind::power_loss})) {
    CHECK(std::none_of(plan.actions.begin(), plan.actions.end(), [](const Action& one) { return one.kind == ActionKind::power_loss; }));
  }
}

TEST_CASE("aimed faults strike in order, each at its occurrence since the previous one, also after a round trip through a trace") {
  Trace written;
  written.plan.is_focused = true;
  written.plan.actions = {{.id = 1, .aim = Aim{"committed", 2, Target::leader}}, {.id = 2, .aim = Aim{"committed", 1}}};
  const Plan plan = decode_trace(encode(written))->plan;
  CHECK(plan.is_focused);
  CHECK(plan.actions.front().aim.value_or(Aim()).target == Target::leader);
  AimedFaults aimed(plan);
  const auto due_after = [&aimed](std::uint32_t member, std::string_view event) {
    aimed.on_event(member, event);
    const AimedFaults::Due due = aimed.take_due().value_or(AimedFaults::Due());
    return due.action == nullptr ? "" : std::to_string(due.action->id) + " at " + std::to_string(due.source);
  };
  CHECK_EQ(due_after(0, "committed"), "");
  CHECK_EQ(due_after(0, "applied"), "");
  CHECK_FALSE(aimed.has_struck());
  CHECK_EQ(due_after(2, "committed"), "1 at 2");
  CHECK(aimed.has_struck());
  CHECK_EQ(due_after(1, "committed"), "2 at 1");
  CHECK_EQ(due_after(1, "applied"), "");
  CHECK(aimed.counts() == EventCounts{{"applied", 1}});
}

}  // namespace sim
