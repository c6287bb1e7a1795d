#include "sim/etcd/scenario/checks.h"

#include "sim/etcd/checks/version_plan.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/kv_workload.h"
#include "sim/etcd/sizes/check_sizes.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/watch/watch_plan.h"
#include "sim/node/backup/backup_plan.h"
#include "sim/node/client/stock_library.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class ChecksScenario final : public Scenario {
 public:
  std::string_view name() const override { return "checks"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    draw_checks(decisions, kv_workload(decisions), plan);
    draw_etcd_check_sizes(decisions, plan);
    draw_version_client(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

class RepairScenario final : public Scenario {
 public:
  std::string_view name() const override { return "repair"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    draw_repair(decisions, kv_workload(decisions), plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

class RenewalScenario final : public Scenario {
 public:
  std::string_view name() const override { return "renewal"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    draw_renewal(decisions, kv_workload(decisions), plan);
    draw_watchers(decisions, plan);
    draw_lessees(decisions, plan.faults_until + kLastRequestsAfter, plan);
    draw_backups(decisions, plan.faults_until + kLastRequestsAfter, plan);
    draw_libraries(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_repair() { return std::make_unique<RepairScenario>(); }
std::unique_ptr<Scenario> make_renewal() { return std::make_unique<RenewalScenario>(); }
std::unique_ptr<Scenario> make_checks() { return std::make_unique<ChecksScenario>(); }

}  // namespace sim::etcd
