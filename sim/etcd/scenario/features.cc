#include "sim/etcd/scenario/features.h"

#include <algorithm>
#include <array>

#include "sim/etcd/auth/auth_plan.h"
#include "sim/etcd/checks/misuse.h"
#include "sim/etcd/kv/bursts.h"
#include "sim/etcd/lease/lease_plan.h"
#include "sim/etcd/metrics/etcd_pages.h"
#include "sim/etcd/quota/quota_plan.h"
#include "sim/etcd/scenario/kv_workload.h"
#include "sim/etcd/sizes/quota_sizes.h"
#include "sim/etcd/spans/etcd_spans.h"
#include "sim/etcd/watch/watch_plan.h"
#include "sim/node/backup/backup_plan.h"
#include "sim/node/checks/check_clients.h"
#include "sim/node/checks/round.h"
#include "sim/node/client/stock_library.h"
#include "sim/node/client/unfinished.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

struct Feature {
  std::uint32_t weight;
  std::uint32_t kv_operations;  // that it needs beside its own clients
  void (*draw)(io::sim::Decisions&, Plan&);
  bool needs_cluster = false;  // the scenario `single` has no oracle for it
};

template <void (*Draw)(io::sim::Decisions&, base::Duration, Plan&)>
void with_last_requests(io::sim::Decisions& decisions, Plan& plan) {
  Draw(decisions, plan.faults_until + kLastRequestsAfter, plan);
}

// The features are drawn in the same order as in draw_features(), because a feature may depend on those before it.
constexpr std::array<Feature, 13> kFeatures = {{
    {5, 400, [](io::sim::Decisions&, Plan&) {}},  // keys
    {5, 200, draw_watchers},
    {6, 40, with_last_requests<draw_lessees>},
    {1, 40, draw_unfinished},
    {4, 40, with_last_requests<draw_users>, true},
    {2, 120, with_last_requests<draw_backups>},
    {1, 200, draw_auto_compaction},
    {2, 60, with_last_requests<draw_quota_clients>, true},
    {2, 80, draw_etcd_metrics},
    {1, 60, draw_bursts},
    {1, 60,
     [](io::sim::Decisions& decisions, Plan& plan) {
       draw_looks(decisions, plan);
       if (plan.spares == 0) draw_round(decisions, plan);
     }},
    {1, 40, draw_misuse},
    {1, 40, draw_etcd_spans},
}};

std::size_t draw_feature(io::sim::Decisions& decisions, std::uint64_t slot, bool is_single) {
  const auto weight = [is_single](const Feature& feature) { return is_single && feature.needs_cluster ? 0 : feature.weight; };
  std::uint64_t sum = 0;
  for (const Feature& feature : kFeatures) sum += weight(feature);
  std::uint64_t place = decisions.below("plan-feature", {slot}, sum);
  std::size_t index = 0;
  while (place >= weight(kFeatures.at(index))) place -= weight(kFeatures.at(index++));
  return index;
}

}  // namespace

void draw_features(io::sim::Decisions& decisions, FeatureSet set, Plan& plan) {
  const base::Duration last = plan.faults_until + kLastRequestsAfter;
  draw_watchers(decisions, plan);
  draw_lessees(decisions, last, plan);
  draw_unfinished(decisions, plan);
  if (set == FeatureSet::cluster) draw_users(decisions, last, plan);
  draw_backups(decisions, last, plan);
  if (set == FeatureSet::cluster) draw_quota_clients(decisions, last, plan);
  else draw_own_compactions(decisions, plan);
  draw_etcd_metrics(decisions, plan);
  draw_bursts(decisions, plan);
  draw_looks(decisions, plan);
  draw_libraries(decisions, plan);
  if (plan.spares == 0) draw_round(decisions, plan);
  draw_misuse(decisions, plan);
  draw_etcd_spans(decisions, plan);
}

Plan draw_focused(std::string_view scenario, std::uint64_t seed, DrawShape shape) {
  io::sim::Decisions decisions(seed);
  Plan plan;
  plan.scenario = scenario;
  plan.seed = seed;
  plan.is_focused = true;
  const bool is_single = shape == draw_single;
  const std::size_t one = draw_feature(decisions, 0, is_single);
  const std::size_t other = decisions.below("plan-one-feature", {}, 4) == 0 ? one : draw_feature(decisions, 1, is_single);
  const std::uint32_t operations = std::max(kFeatures.at(one).kv_operations, kFeatures.at(other).kv_operations);
  const auto workload = [&](std::uint32_t most, const WorkloadTimes& times, Plan& drawn) {
    varied_kv_workload(decisions)(std::min(most, operations), times, drawn);
  };
  shape(decisions, workload, plan);
  kFeatures.at(std::min(one, other)).draw(decisions, plan);
  if (one != other) kFeatures.at(std::max(one, other)).draw(decisions, plan);
  draw_libraries(decisions, plan);
  return plan;
}

}  // namespace sim::etcd
