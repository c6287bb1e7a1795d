#include "sim/etcd/scenario/membership.h"

#include "sim/etcd/auth/auth_plan.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/kv/bursts.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/metrics/etcd_pages.h"
#include "sim/etcd/quota/quota_plan.h"
#include "sim/etcd/scenario/focused.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/kv_workload.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/spans/etcd_spans.h"
#include "sim/etcd/watch/watch_plan.h"
#include "sim/node/backup/backup_plan.h"
#include "sim/node/checks/check_clients.h"
#include "sim/node/client/stock_library.h"
#include "sim/node/client/unfinished.h"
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
    draw_watchers(decisions, plan);
    draw_lessees(decisions, plan.faults_until + kLastRequestsAfter, plan);
    draw_unfinished(decisions, plan);
    draw_users(decisions, plan.faults_until + kLastRequestsAfter, plan);
    draw_backups(decisions, plan.faults_until + kLastRequestsAfter, plan);
    draw_quota_clients(decisions, plan.faults_until + kLastRequestsAfter, plan);
    draw_etcd_metrics(decisions, plan);
    draw_bursts(decisions, plan);
    draw_looks(decisions, plan);
    draw_libraries(decisions, plan);
    draw_misuse(decisions, plan);
    draw_etcd_spans(decisions, plan);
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
