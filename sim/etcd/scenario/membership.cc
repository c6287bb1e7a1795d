#include "sim/etcd/scenario/membership.h"

#include <algorithm>

#include "sim/etcd/auth/auth_plan.h"
#include "sim/etcd/backup/backup_plan.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/checks/version_plan.h"
#include "sim/etcd/client/stock_library.h"
#include "sim/etcd/kv/bursts.h"
#include "sim/etcd/kv/unfinished.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/members/change.h"
#include "sim/etcd/metrics/metrics_plan.h"
#include "sim/etcd/quota/quota_plan.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/run_kind.h"
#include "sim/etcd/sizes/extreme_sizes.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/etcd/spans/span_clients.h"
#include "sim/etcd/watch/watch_plan.h"
#include "sim/plan/swarm.h"

namespace sim::etcd {

namespace {

constexpr base::Duration kMembershipFaultsUntil = std::chrono::seconds(50);
// A member that joins in the recovery phase may time out on each member that stays broken.
constexpr base::Duration kMembershipRecovery = std::chrono::seconds(80);
constexpr base::Duration kMembershipRecoveryBefore = std::chrono::seconds(10);
constexpr std::uint32_t kFoundersMax = 5;
constexpr std::uint32_t kSparesMax = 4;

class MembershipScenario final : public Scenario {
 public:
  std::string_view name() const override { return "membership"; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = 1 + static_cast<std::uint32_t>(decisions.below("plan-members", {}, kFoundersMax));
    const std::uint32_t spares_max = std::min(kSparesMax, kMembersMax - plan.members);
    plan.spares = 1 + static_cast<std::uint32_t>(decisions.below("plan-spares", {}, spares_max));
    plan.clients = draw_client_count(decisions, 6);
    const RunKind pace(decisions);
    pace.set_times(kMembershipFaultsUntil, kMembershipRecovery, plan, kNoChangeBefore);
    draw_sizes(decisions, plan);
    draw_group_sizes(decisions, plan);
    const std::uint32_t operations = draw_extreme_sizes(decisions, plan) ? kOperationsPerSlowRun : kOperationsPerRun;
    draw_change_rules(decisions, plan);
    if (pace.is_leader_fault_run()) pace.draw_leader_faults(plan);
    pace.draw_workload(operations, plan.faults_until + kMembershipRecoveryBefore, plan);
    draw_json_clients(decisions, plan);
    draw_gzip_clients(decisions, plan);
    draw_changes(decisions, plan.faults_until - kNoChangeBefore, plan);
    if (!pace.is_leader_fault_run()) {
      draw_faults(decisions, Budget::within, plan);
      draw_more_faults(decisions, plan);
    }
    draw_versions(decisions, plan);
    draw_watchers(decisions, plan);
    draw_lessees(decisions, plan.faults_until + kMembershipRecoveryBefore, plan);
    draw_unfinished(decisions, plan);
    draw_users(decisions, plan.faults_until + kMembershipRecoveryBefore, plan);
    draw_backups(decisions, plan.faults_until + kMembershipRecoveryBefore, plan);
    draw_quota_clients(decisions, plan.faults_until + kMembershipRecoveryBefore, plan);
    draw_metrics(decisions, plan);
    draw_bursts(decisions, plan);
    draw_looks(decisions, plan);
    draw_libraries(decisions, plan);
    draw_misuse(decisions, plan);
    draw_spans(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<Tenant>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_group(plan, {}, findings);
  }
};

}  // namespace

std::unique_ptr<Scenario> make_membership() { return std::make_unique<MembershipScenario>(); }

}  // namespace sim::etcd
