#include "sim/etcd/scenario/single.h"

#include "sim/etcd/kv/workload.h"
#include "sim/etcd/scenario/features.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/kv_workload.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/plan/swarm.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class SingleScenario final : public Scenario {
 public:
  SingleScenario(std::string_view name, Budget budget) : name_(name), budget_(budget) {}
  std::string_view name() const override { return name_; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name_;
    plan.seed = seed;
    if (budget_ == Budget::beyond) {
      draw_etcd_limits(decisions, plan);
      draw_rot(decisions, kv_workload(decisions), plan);
      return plan;
    }
    draw_single(decisions, varied_kv_workload(decisions), plan);
    draw_features(decisions, FeatureSet::single, plan);
    return plan;
  }

  Plan draw_focused_plan(std::uint64_t seed) const override {
    return budget_ == Budget::beyond ? draw_plan(seed) : draw_focused(name(), seed, draw_single);
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    if (plan.members != 1) return base::fail(base::Code::invalid, "`members` must be 1 in the scenario " + std::string(name_));
    return make_group(plan, {StaleReads::nothing, false}, findings);
  }

 private:
  const std::string_view name_;
  const Budget budget_;
};

}  // namespace

std::unique_ptr<Scenario> make_single() { return std::make_unique<SingleScenario>("single", Budget::within); }
std::unique_ptr<Scenario> make_rot() { return std::make_unique<SingleScenario>("rot", Budget::beyond); }

}  // namespace sim::etcd
