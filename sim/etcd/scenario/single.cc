#include "sim/etcd/scenario/single.h"

#include "sim/etcd/backup/backup_plan.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/checks/round.h"
#include "sim/etcd/checks/version_plan.h"
#include "sim/etcd/client/stock_library.h"
#include "sim/etcd/kv/bursts.h"
#include "sim/etcd/kv/unfinished.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/lease/lease_plan.h"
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

constexpr base::Duration kSingleFaultsUntil = std::chrono::seconds(50);
constexpr base::Duration kSingleRecovery = std::chrono::seconds(35);
// Each client sends its last requests this long after the faults have ended. They must get a response.
constexpr base::Duration kSingleRecoveryBefore = std::chrono::seconds(10);

Plan with_rot(io::sim::Decisions& decisions, Plan plan) {
  plan.faults_until = kSingleFaultsUntil;
  plan.duration = kSingleFaultsUntil + kSingleRecovery;
  draw_sizes(decisions, plan);
  const std::uint32_t operations = draw_extreme_sizes(decisions, plan) ? kOperationsPerSlowRun : kOperationsPerRun;
  draw_faults(decisions, Budget::beyond, plan);
  draw_workload(decisions, operations, {plan.faults_until, plan.faults_until + kSingleRecoveryBefore}, plan);
  return plan;
}

class SingleScenario final : public Scenario {
 public:
  SingleScenario(std::string_view name, Budget budget) : name_(name), budget_(budget) {}
  std::string_view name() const override { return name_; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name_;
    plan.seed = seed;
    plan.clients = 1 + static_cast<std::uint32_t>(decisions.below("plan-clients", {}, 8));
    if (budget_ == Budget::beyond) return with_rot(decisions, plan);
    const RunKind pace(decisions);
    pace.set_times(kSingleFaultsUntil, kSingleRecovery, plan);
    draw_sizes(decisions, plan);
    const std::uint32_t operations = draw_extreme_sizes(decisions, plan) ? kOperationsPerSlowRun : kOperationsPerRun;
    if (pace.is_leader_fault_run()) {
      pace.draw_leader_faults(plan);
    } else {
      draw_faults(decisions, budget_, plan);
      draw_damage(decisions, plan);
      draw_more_faults(decisions, plan);
    }
    pace.draw_workload(operations, plan.faults_until + kSingleRecoveryBefore, plan);
    draw_json_clients(decisions, plan);
    draw_gzip_clients(decisions, plan);
    draw_watchers(decisions, plan);
    draw_lessees(decisions, plan.faults_until + kSingleRecoveryBefore, plan);
    draw_unfinished(decisions, plan);
    draw_backups(decisions, plan.faults_until + kSingleRecoveryBefore, plan);
    draw_own_compactions(decisions, plan);
    draw_metrics(decisions, plan);
    draw_bursts(decisions, plan);
    draw_looks(decisions, plan);
    draw_libraries(decisions, plan);
    draw_round(decisions, plan);
    draw_misuse(decisions, plan);
    draw_spans(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<Tenant>> make_tenant(const Plan& plan, Findings& findings) const override {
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
