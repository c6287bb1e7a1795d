#include "sim/service/limits/scenario.h"

#include <array>
#include <chrono>
#include <cstdint>

#include "sim/plan/swarm.h"
#include "sim/service/limits/bulk_run.h"

namespace sim::service::inline lockstep_internal {

namespace {

// The sizes that select the kind of run. With neither, it fills the disks.
constexpr const char* kTestsMemory = "tests_memory";
constexpr const char* kTestsWakeUps = "tests_wake_ups";

// Members return soon, because a nearly full disk keeps little of the log, and has no space for a snapshot.
void draw_limit_faults(io::sim::Decisions& decisions, Plan& plan) {
  constexpr std::array kKinds = {ActionKind::power_loss, ActionKind::process_kill, ActionKind::pause};
  for (auto id = static_cast<std::uint32_t>(decisions.below("limits-faults", {}, 8)); id > 0; --id) {
    Action action{.id = id, .kind = kKinds.at(decisions.below("limits-kind", {id}, kKinds.size()))};
    action.at = decisions.between("limits-at", {id}, std::chrono::seconds(1), plan.faults_until);
    action.lasting = decisions.between("limits-lasting", {id}, std::chrono::milliseconds(1), std::chrono::milliseconds(300));
    action.member = static_cast<std::uint32_t>(decisions.below("limits-victim", {id}, plan.members));
    plan.actions.push_back(action);
  }
  sort_by_time(plan.actions);
}

class LimitsScenario final : public Scenario {
 public:
  std::string_view name() const override { return "limits"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = 1;
    plan.faults_until = std::chrono::seconds(14);
    plan.duration = std::chrono::seconds(80);
    const std::uint64_t kind = decisions.below("limits-run", {}, 4);
    if (kind < 2) {
      plan.sizes[kind == 0 ? kTestsMemory : kTestsWakeUps] = 1;
      return plan;
    }
    plan.members = decisions.below("limits-has-three", {}, 2) == 0 ? 3 : 1;
    draw_limit_faults(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    const bool tests_disks = !plan.sizes.contains(kTestsMemory) && !plan.sizes.contains(kTestsWakeUps);
    if (plan.clients != 1 || (!tests_disks && (plan.members != 1 || !plan.actions.empty())))
      return base::fail(base::Code::invalid, "the scenario `limits` needs one client, and unless it tests disks one member without faults");
    if (tests_disks) return make_disk_run(plan, findings);
    return plan.sizes.contains(kTestsMemory) ? make_memory_run(plan, findings) : make_wake_run(plan, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_limits() { return std::make_unique<LimitsScenario>(); }

}  // namespace sim::service
