#include "sim/etcd/scenario/cluster.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "core/base/assert.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/scenario/features.h"
#include "sim/etcd/scenario/group.h"
#include "sim/etcd/scenario/kv_workload.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/plan/swarm.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

constexpr base::Duration kSteadyUntil = std::chrono::seconds(60);
// Clients go on in the recovery phase, so that a seed whose faults block them for long has operations to judge as well.
constexpr base::Duration kSteadyAsksUntil = std::chrono::seconds(90);
constexpr base::Duration kSteadyLast = std::chrono::seconds(91);
constexpr base::Duration kSteadyDuration = std::chrono::seconds(120);

// How many clients there are, and how large things are.
void draw_usual(io::sim::Decisions& decisions, Plan& plan) {
  plan.clients = draw_client_count(decisions, 8);
  draw_sizes(decisions, plan);
  draw_group_sizes(decisions, plan);
}

// The base of the scenarios in which the membership does not change.
class GroupScenario : public Scenario {
 public:
  base::Result<std::unique_ptr<SystemUnderTest>> make_tenant(const Plan& plan, Findings& findings) const final {
    return make_group(plan, {}, findings);
  }
};

// All kinds of clients, with the members and faults of `draw_shape`.
class ClusterScenario final : public GroupScenario {
 public:
  using DrawShape = void (*)(io::sim::Decisions&, const DrawWorkload&, Plan&);
  ClusterScenario(std::string_view name, DrawShape draw_shape) : name_(name), draw_shape_(draw_shape) {}

  std::string_view name() const override { return name_; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    draw_shape_(decisions, varied_kv_workload(decisions), plan);
    draw_features(decisions, FeatureSet::cluster, plan);
    return plan;
  }

  Plan draw_focused_plan(std::uint64_t seed) const override {
    return draw_shape_ == draw_cluster || draw_shape_ == draw_sparse ? draw_focused(name(), seed, draw_shape_) : draw_plan(seed);
  }

 private:
  const std::string_view name_;
  const DrawShape draw_shape_;
};

// What *cluster* is, with as many members, seconds and operations as make runs comparable.
class SteadyScenario final : public GroupScenario {
 public:
  explicit SteadyScenario(std::uint32_t per_second) : name_("steady-" + std::to_string(per_second)), per_second_(per_second) {}

  std::string_view name() const override { return name_; }

  Plan draw_plan(std::uint64_t seed) const override {
    io::sim::Decisions decisions(seed);
    Plan plan;
    plan.scenario = name();
    plan.seed = seed;
    plan.members = 3;
    plan.faults_until = kSteadyUntil;
    plan.duration = kSteadyDuration;
    draw_usual(decisions, plan);
    draw_faults(decisions, Budget::within, plan);
    draw_workload(decisions, per_second_ * static_cast<std::uint32_t>(kSteadyAsksUntil / std::chrono::seconds(1)),
                  {kSteadyAsksUntil, kSteadyLast}, plan);
    hasten_compactions(plan);
    hasten_hashes(plan);
    add_first_recovery_write(plan);
    return plan;
  }

 private:
  // A pause behind every few versions may have compactions take longer than the run has: clients wait for them, and rows are left in the end.
  // Where they would take more than a quarter of the time, members compact as fast as they usually do.
  static void hasten_compactions(Plan& plan) {
    ::etcd::ServerConfig config;
    ASSERT(use_sizes(plan, config));
    const auto slices = static_cast<std::int64_t>(plan.operations.size() / config.compaction_batch_limit);
    if (slices * config.compaction_sleep_interval <= kSteadyAsksUntil / 4) return;
    plan.sizes.erase("compaction_batch_limit");
    plan.sizes.erase("compaction_sleep_interval_ns");
  }

  // A HashKV reads every version, one slice per disk request. With tiny slices and thousands of versions each takes seconds, and a
  // client that sends dozens of them cannot finish within the run. Such a plan gets the default slices.
  static void hasten_hashes(Plan& plan) {
    constexpr std::uint64_t kTypicalRowBytes = 100;
    constexpr std::uint64_t kSlicesMax = 1000;
    ::etcd::ServerConfig config;
    ASSERT(use_sizes(plan, config));
    const std::uint64_t rows_per_slice = std::min(config.tuning.range_slice_rows, 1 + config.tuning.range_slice_bytes / kTypicalRowBytes);
    if (plan.operations.size() / rows_per_slice <= kSlicesMax) return;
    plan.sizes.erase("range_slice_rows");
    plan.sizes.erase("range_slice_bytes");
  }

  // Ten seconds after the faults a client writes, as everywhere (progress.h, the bound `leader`): in bursts that might come late.
  static void add_first_recovery_write(Plan& plan) {
    constexpr std::uint32_t kNumber = 900'000;  // that no other operation has
    const base::Duration at = kSteadyUntil + kLastRequestsAfter;
    const auto is_later = [at](const Operation& one) { return one.client != 0 || one.at > at; };
    plan.operations.insert(std::ranges::find_if(plan.operations, is_later), {0, kNumber, at, "put k0 10"});
  }

  const std::string name_;
  const std::uint32_t per_second_;
};

}  // namespace

std::unique_ptr<Scenario> make_cluster() { return std::make_unique<ClusterScenario>("cluster", draw_cluster); }
std::unique_ptr<Scenario> make_sparse() { return std::make_unique<ClusterScenario>("sparse", draw_sparse); }
std::unique_ptr<Scenario> make_steady(std::uint32_t per_second) { return std::make_unique<SteadyScenario>(per_second); }

}  // namespace sim::etcd
