#include "sim/etcd/scenario/archive.h"

#include <array>

#include "sim/etcd/scenario/checks.h"
#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/node/archive/archive_plan.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class ArchiveScenario final : public Scenario {
 public:
  std::string_view name() const override { return "archive"; }

  Plan draw_plan(std::uint64_t seed) const override {
    constexpr std::array kScenarios = {make_cluster, make_cluster, make_sparse, make_membership, make_repair, make_renewal};
    io::sim::Decisions decisions(seed);
    Plan plan = kScenarios[decisions.below("plan-archive-among", {}, kScenarios.size())]()->draw_plan(seed);
    plan.scenario = name();
    draw_archiver(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_archive() { return std::make_unique<ArchiveScenario>(); }

}  // namespace sim::etcd
