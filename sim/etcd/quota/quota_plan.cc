#include "sim/etcd/quota/quota_plan.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "sim/etcd/kv/operation.h"
#include "sim/etcd/sizes/quota_sizes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using io::sim::Identity;

constexpr std::uint32_t kCompactsPerMillion = 150'000;
constexpr std::uint64_t kFilledKeys = 4;
constexpr std::uint64_t kFilledBytesMin = 4'000;
constexpr std::uint64_t kFilledBytesMax = 20'000;

void draw_placeholder(Decisions& decisions, base::Duration last, Plan& plan) {
  std::vector<std::pair<base::Duration, std::string>> lines;
  const std::uint64_t puts = 100 + decisions.below("plan-room-puts", {}, 150);
  for (std::uint64_t one = 0; one < puts; ++one) {
    const std::uint64_t key = decisions.below("plan-room-key", Identity{one}, kFilledKeys);
    const std::uint64_t bytes = kFilledBytesMin + decisions.below("plan-room-bytes", Identity{one}, kFilledBytesMax - kFilledBytesMin);
    const base::Duration at = decisions.between("plan-room-put-at", Identity{one}, kRoomBegins, plan.faults_until);
    lines.emplace_back(at, std::string("put ") + kFillingKey + std::to_string(key) + " " + std::to_string(bytes));
  }
  lines.emplace_back(last, std::string("put ") + kFillingKey + "0 100");
  add_client(std::move(lines), plan);
}

}  // namespace

void draw_own_compactions(Decisions& decisions, Plan& plan) {
  if (decisions.happens("plan-compacts-by-itself", {}, kCompactsPerMillion)) draw_auto_compaction(decisions, plan);
}

void draw_quota_clients(Decisions& decisions, base::Duration last, Plan& plan) {
  draw_own_compactions(decisions, plan);
  const bool has_users =
      std::any_of(plan.operations.begin(), plan.operations.end(), [](const Operation& one) { return one.what.starts_with("as "); });
  if ((has_users && plan.scenario != kLifeScenario) || (!plan.is_focused && !has_quota(decisions))) return;
  draw_quota(decisions, plan);
  draw_placeholder(decisions, last, plan);
  draw_quota_operator(decisions, last, true, plan);
}

}  // namespace sim::etcd
