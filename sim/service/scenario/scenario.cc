#include "sim/service/scenario/scenario.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/level_list.h"
#include "sim/node/archive/archive_plan.h"
#include "sim/node/backup/backup_plan.h"
#include "sim/node/checks/check_clients.h"
#include "sim/node/checks/round.h"
#include "sim/node/client/stock_library.h"
#include "sim/node/client/unfinished.h"
#include "sim/node/metrics/metrics_plan.h"
#include "sim/node/quota/quota_plan.h"
#include "sim/node/scenario/finalizers.h"
#include "sim/node/scenario/life.h"
#include "sim/node/scenario/shapes.h"
#include "sim/node/scenario/upgrades.h"
#include "sim/node/sizes/sizes.h"
#include "sim/node/spans/span_clients.h"
#include "sim/plan/swarm.h"
#include "sim/service/limits/scenario.h"
#include "sim/service/model/draw.h"
#include "sim/service/operators/crash_operator.h"
#include "sim/service/operators/editors.h"
#include "sim/service/operators/leader_movers.h"
#include "sim/service/scenario/divergence.h"
#include "sim/service/scenario/lineages.h"
#include "sim/service/scenario/members.h"
#include "sim/service/scenario/service_run.h"
#include "sim/service/scenario/sizes.h"

namespace sim::service::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using std::chrono::seconds;

// Actions may sleep and wait for half of this time (client_program.cc).
constexpr base::Duration kRecoveryMin = seconds(50);

// Handlers crash among the faults of other scenarios.
void draw_crashes(Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  constexpr std::array kShapes = {draw_cluster, draw_cluster, draw_cluster, draw_membership, draw_membership, draw_repair, draw_renewal};
  kShapes[decisions.below("plan-crashes-among", {}, kShapes.size())](decisions, workload, plan);
  draw_crash_operator(decisions, plan);
}

void draw_archive(Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  constexpr std::array kShapes = {draw_single, draw_cluster, draw_cluster, draw_membership, draw_repair, draw_crashes, draw_crashes};
  kShapes[decisions.below("plan-archive-among", {}, kShapes.size())](decisions, workload, plan);
  draw_archiver(decisions, plan);
}

// An empty store counts as 20 KiB. No operator can erase a service's rows, so writes that add rows may fail until the end.
void draw_service_quota(Decisions& decisions, std::uint64_t range_bytes, Plan& plan) {
  plan.sizes[std::string(kQuotaSize)] = (21U << 10U) + decisions.below("plan-quota", {}, range_bytes);
  draw_quota_operator(decisions, plan.faults_until + kLastRequestsAfter, false, plan);
}

// Any start may have the wrong build. These follow a kill just after a call, of one member or of all.
void draw_wrong_builds(Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kFirstId = 31'000;  // after those of the rollouts
  plan.sizes[std::string(kWrongBuildsSize)] = 30 + decisions.below("plan-wrong-builds", {}, 40);
  if (decisions.happens("plan-one-wrong-row", {}, 600'000)) plan.sizes[std::string(kOneWrongRowSize)] = 1;
  for (std::uint32_t round = 0; round < 3; ++round) {
    const base::Duration at = plan.operations[decisions.below("plan-deploy-at", {round}, plan.operations.size())].at;
    const std::uint64_t chosen = decisions.below("plan-deploy-on", {round}, plan.members + 2);
    for (std::uint32_t member = 0; member < plan.members && at + seconds(1) < plan.faults_until; ++member) {
      if (chosen < plan.members && chosen != member) continue;
      plan.actions.push_back({.id = kFirstId + round * plan.members + member,
                              .kind = ActionKind::process_kill,
                              .at = at + std::chrono::milliseconds(60),
                              .lasting = std::chrono::milliseconds(200),
                              .member = member});
    }
  }
  sort_by_time(plan.actions);
}

void draw_service_life(Decisions& decisions, const DrawWorkload& workload, Plan& plan) {
  // Many upgrades change only the service.
  draw_life(decisions, workload, std::array{previous_level(), node::to_number(node::kNewestLevel)}, plan);
  draw_independently(decisions, "wrong builds", plan, [&] { draw_wrong_builds(decisions, plan); });
  draw_independently(decisions, "backups", plan, [&] { draw_backups(decisions, plan.faults_until + kLastRequestsAfter, plan); });
  draw_independently(decisions, "quota", plan, [&] { draw_service_quota(decisions, 150U << 10U, plan); });
  draw_unfinished(decisions, plan);
  draw_metrics(decisions, kNodePages, plan);
  draw_libraries(decisions, plan);
  draw_spans(decisions, std::array{kTracedCall}, kTracedCall, plan);
  draw_independently(decisions, "crashes", plan, [&] { draw_crash_operator(decisions, plan); });
  draw_independently(decisions, "archiver", plan, [&] { draw_archiver(decisions, plan); });
  draw_independently(decisions, "edits", plan, [&] { draw_editor(decisions, plan); });
}

struct ScenarioKind {
  std::string_view name;
  void (*draw)(Decisions& decisions, const DrawWorkload& workload, Plan& plan);
  std::uint64_t share;  // its share of the seeds of `mixed`
  bool has_other_clients;
};
constexpr std::array kScenarioKinds = {
    ScenarioKind{"single", draw_single, 2, true},
    ScenarioKind{"rot", draw_rot, 1, false},
    ScenarioKind{"cluster", draw_cluster, 10, true},
    ScenarioKind{"membership", draw_membership, 5, true},
    ScenarioKind{"checks", draw_checks, 2, false},
    ScenarioKind{"repair", draw_repair, 0, false},
    ScenarioKind{"renewal", draw_renewal, 0, false},
    ScenarioKind{"sparse", draw_sparse, 0, true},
    ScenarioKind{"crashes", draw_crashes, 0, false},
    ScenarioKind{"archive", draw_archive, 0, false},
    ScenarioKind{kLifeScenario, draw_service_life, 0, false},
};

const ScenarioKind& draw_kind(Decisions& decisions) {
  std::uint64_t sum = 0;
  for (const ScenarioKind& kind : kScenarioKinds) sum += kind.share;
  std::uint64_t place = decisions.below("plan-scenario", {}, sum);
  const ScenarioKind* kind = kScenarioKinds.data();
  for (; place >= kind->share; ++kind) place -= kind->share;
  return *kind;
}

// Keeps about `count` of the lines before `until`, however many clients there are.
void thin_out(Decisions& decisions, std::uint64_t count, base::Duration until, Plan& plan) {
  const auto is_traffic = [until](const Operation& line) { return line.at < until && !line.what.starts_with('!'); };
  const auto drawn = static_cast<std::uint64_t>(std::count_if(plan.operations.begin(), plan.operations.end(), is_traffic));
  std::erase_if(plan.operations, [&](const Operation& line) {
    return is_traffic(line) && decisions.below("plan-line-stays", {line.client, line.number}, drawn) >= count;
  });
}

// Any restart upgrades a member, but the other faults seldom restart all of them.
void draw_rolling_upgrade(Decisions& decisions, Plan& plan) {
  constexpr std::uint32_t kFirstId = 9800;  // after those of the other faults
  if (plan.speaks_later.empty() || decisions.below("plan-upgrade-stalls", {}, 4) == 0) return;
  for (std::uint32_t machine = 0; machine < machines_of(plan); ++machine) {
    if (std::binary_search(plan.speaks_later.begin(), plan.speaks_later.end(), machine)) continue;
    const base::Duration at = decisions.between("plan-upgrade-at", {machine}, seconds(2), plan.faults_until / 2);
    plan.actions.push_back({.id = kFirstId + machine,
                            .kind = ActionKind::process_stop,
                            .at = at,
                            .lasting = std::chrono::milliseconds(200),
                            .member = machine});
  }
  sort_by_time(plan.actions);
}

// Mixed founders mostly reach the new version before their tables have rows. Here all members begin with the previous release.
void draw_late_upgrade(Decisions& decisions, Plan& plan) {
  if ((plan.scenario != "single" && plan.scenario != "cluster") || decisions.below("plan-upgrade-is-late", {}, 3) == 0) return;
  if (!plan.speaks_later.empty() || !plan.broken.empty()) return;
  plan.sizes[std::string(kOldLevelSize)] = node::to_number(node::kNewestLevel);
  const base::Duration at = decisions.between("plan-upgrade-at", {}, plan.faults_until / 4, plan.faults_until / 2);
  add_rollout(decisions, kUpgradeAtSize, at, machines_of(plan), plan);
  std::erase_if(plan.actions,
                [&plan](const Action& one) { return one.kind == ActionKind::process_stop && one.at + one.lasting > plan.faults_until; });
  sort_by_time(plan.actions);
}

void draw_other_clients(Decisions& decisions, Plan& plan) {
  const base::Duration last = plan.faults_until + kLastRequestsAfter;
  draw_unfinished(decisions, plan);
  draw_backups(decisions, last, plan);
  if (has_quota(decisions)) draw_service_quota(decisions, 50U << 10U, plan);
  draw_metrics(decisions, kNodePages, plan);
  draw_libraries(decisions, plan);
  if (plan.spares == 0) draw_round(decisions, plan);
  draw_spans(decisions, std::array{kTracedCall}, kTracedCall, plan);
}

class ServiceScenario final : public Scenario {
 public:
  // Without `kind`, each seed draws one.
  ServiceScenario(Workload workload, const ScenarioKind* kind) : workload_(std::move(workload)), kind_(kind) {}

  std::string_view name() const override { return kind_ != nullptr ? kind_->name : "mixed"; }

  Plan draw_plan(std::uint64_t seed) const override {
    Decisions decisions(seed);
    const ScenarioKind& kind = kind_ != nullptr ? *kind_ : draw_kind(decisions);
    Plan plan;
    plan.scenario = kind.name;
    plan.seed = seed;
    kind.draw(
        decisions, [&](std::uint32_t operations, const WorkloadTimes& times, Plan&) { draw_actions(decisions, operations, times, plan); },
        plan);
    // A fix may be deployed only once the leader alone runs the handlers.
    if (!workload_.fixed_handlers.empty() && plan.sizes.contains(std::string(kOldLevelSize))) {
      plan.sizes[std::string(kOldLevelSize)] = node::to_number(node::kNewestLevel);
      plan.sizes.erase(std::string(kOldClusterSize));
    }
    const Levels versions = versions_of(workload_, plan);
    const bool covers_all_versions = workload_.covers_all_versions() && versions.oldest < versions.newest;
    if (versions.oldest < versions.newest) draw_rolling_upgrade(decisions, plan);
    if (workload_.make_previous || covers_all_versions) {
      draw_late_upgrade(decisions, plan);
      add_actions_before_upgrade(workload_, decisions, plan);
    }
    if (kind.has_other_clients) draw_other_clients(decisions, plan);
    if (plan.scenario == kLifeScenario) add_last_actions(workload_, decisions, plan);
    if (plan.scenario == "cluster" || plan.scenario == kLifeScenario) draw_long_freezes(decisions, plan);
    draw_looks(decisions, plan);
    if (covers_all_versions) draw_old_version(decisions, plan);
    if (plan.scenario == "single" || plan.scenario == "cluster") add_unhindered_waits(workload_, decisions, plan);
    if (versions.oldest < versions.newest || size_or(plan, kOldLevelSize, 0) > 0) draw_service_finalizer(decisions, plan);
    if (plan.scenario == "cluster") draw_leader_mover(decisions, plan);
    return plan;
  }

  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const override {
    return make_run(plan, workload_, findings);
  }

 private:
  // The upgrade may pass several versions, and so may the restore of a backup from just before it.
  void draw_old_version(Decisions& decisions, Plan& plan) const {
    const base::Duration upgrade_at = std::chrono::milliseconds(size_or(plan, kUpgradeAtSize, 0));
    if (upgrade_at == base::Duration()) return;
    const Definition& definition = workload_.definition();
    const std::uint32_t first = first_version_of(workload_);
    const std::uint64_t version = first + decisions.below("plan-old-version", {}, definition.version - first);
    plan.sizes[std::string(kOldVersionSize)] = version;
    append_client({{plan.clients, 0, upgrade_at - std::chrono::milliseconds(100), to_text(SaveLine())}}, plan);
  }

  void draw_actions(Decisions& decisions, std::uint32_t operations, const WorkloadTimes& times, Plan& plan) const {
    draw_sizes(decisions, plan);
    draw_feature_sizes(decisions, workload_.definition(), plan);
    plan.duration = std::max(plan.duration, plan.faults_until + kRecoveryMin);
    if (plan.scenario == "cluster") draw_last_pause(decisions, plan);
    if (plan.faults_until > times.until) draw_short_log(decisions, plan);  // so that the paused member needs a snapshot
    draw_workload(workload_, decisions, times.periods, plan);
    thin_out(decisions, operations * 3 / 4, times.until, plan);  // many actions make several calls
  }

  const Workload workload_;
  const ScenarioKind* const kind_;
};

}  // namespace

std::vector<std::unique_ptr<Scenario>> make_scenarios(const Workload& workload) {
  std::vector<std::unique_ptr<Scenario>> scenarios;
  scenarios.push_back(std::make_unique<ServiceScenario>(workload, nullptr));
  for (const ScenarioKind& kind : kScenarioKinds) scenarios.push_back(std::make_unique<ServiceScenario>(workload, &kind));
  scenarios.push_back(make_lineage(workload));
  scenarios.push_back(make_divergence());
  scenarios.push_back(make_limits());
  return scenarios;
}

}  // namespace sim::service
