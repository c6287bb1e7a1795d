#include "sim/etcd/scenario/life.h"

#include <array>

#include "sim/etcd/auth/auth_plan.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/kv/bursts.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/metrics/etcd_pages.h"
#include "sim/etcd/quota/quota_plan.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/kv_workload.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/spans/etcd_spans.h"
#include "sim/etcd/watch/watch_plan.h"
#include "sim/node/archive/archive_plan.h"
#include "sim/node/backup/backup_plan.h"
#include "sim/node/checks/check_clients.h"
#include "sim/node/client/stock_library.h"
#include "sim/node/client/unfinished.h"
#include "sim/node/scenario/finalizers.h"
#include "sim/node/scenario/life.h"
#include "sim/node/scenario/upgrades.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

class LifeScenario final : public Scenario {
 public:
  std::string_view name() const override { return kLifeScenario; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    draw_life(decisions, varied_kv_workload(decisions), std::array{previous_level()}, plan);

    const base::Duration last = plan.faults_until + kLastRequestsAfter;
    draw_independently(decisions, "watches", plan, [&] { draw_watchers(decisions, plan); });
    draw_independently(decisions, "leases", plan, [&] { draw_lessees(decisions, last, plan); });
    const std::uint32_t clients_before_users = plan.clients;
    draw_independently(decisions, "users", plan, [&] { draw_users(decisions, last, plan); });
    const bool has_users = plan.clients > clients_before_users;
    draw_independently(decisions, "backups", plan, [&] { draw_backups(decisions, last, plan); });
    draw_independently(decisions, "quota", plan, [&] { draw_quota_clients(decisions, last, plan); });
    draw_unfinished(decisions, plan);
    draw_etcd_metrics(decisions, plan);
    draw_bursts(decisions, plan);
    draw_looks(decisions, plan);
    draw_libraries(decisions, plan);
    draw_misuse(decisions, plan);
    draw_etcd_spans(decisions, plan);
    draw_independently(decisions, "archiver", plan, [&] { draw_archiver(decisions, plan); });
    if (!has_users) draw_finalizer(decisions, plan);  // that operator has no password
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_life() { return std::make_unique<LifeScenario>(); }

}  // namespace sim::etcd
