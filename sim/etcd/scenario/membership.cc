#include "sim/etcd/scenario/membership.h"

#include "sim/etcd/kv/workload.h"
#include "sim/etcd/scenario/features.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/kv_workload.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/node/members/change.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class MembershipScenario final : public Scenario {
 public:
  std::string_view name() const override { return "membership"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    draw_membership(decisions, varied_kv_workload(decisions), plan);
    add_unhindered_changes(plan);
    draw_features(decisions, FeatureSet::cluster, plan);
    return plan;
  }

  Plan draw_focused_plan(std::uint64_t seed) const override { return draw_focused(name(), seed, draw_membership); }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_membership() { return std::make_unique<MembershipScenario>(); }

}  // namespace sim::etcd
