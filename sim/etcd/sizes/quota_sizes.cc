#include "sim/etcd/sizes/quota_sizes.h"

#include <string>

#include "sim/node/sizes/sizes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using io::sim::Decisions;
using Mode = ::etcd::AutoCompaction::Mode;

constexpr std::uint64_t kQuotaMin = 400'000;  // above the final live data, so that a compaction frees enough space
constexpr std::uint64_t kQuotaMax = 800'000;
constexpr std::string_view kAutoPeriod = "auto_compaction_period_ns";
constexpr std::string_view kAutoRevisions = "auto_compaction_revisions";
constexpr std::string_view kAutoInterval = "auto_compaction_interval_ns";

}  // namespace

// Compacted rows must be removed quickly, or no space would become free.
void draw_quota(Decisions& decisions, Plan& plan) {
  plan.sizes[std::string(kQuotaSize)] = kQuotaMin + decisions.below("plan-quota", {}, kQuotaMax - kQuotaMin);
  plan.sizes.erase("compaction_batch_limit");
  plan.sizes.erase("compaction_sleep_interval_ns");
}

void draw_auto_compaction(Decisions& decisions, Plan& plan) {
  if (decisions.below("plan-auto-compaction-mode", {}, 2) == 0) {
    const base::Duration period = decisions.between("plan-auto-compaction-period", {}, std::chrono::seconds(1), std::chrono::seconds(15));
    plan.sizes[std::string(kAutoPeriod)] = static_cast<std::uint64_t>(period.count());
    return;
  }
  plan.sizes[std::string(kAutoRevisions)] = 1 + decisions.below("plan-auto-compaction-revisions", {}, 300);
  const base::Duration interval = decisions.between("plan-auto-compaction-interval", {}, std::chrono::seconds(1), std::chrono::seconds(10));
  plan.sizes[std::string(kAutoInterval)] = static_cast<std::uint64_t>(interval.count());
}

bool compacts_by_itself(const Plan& plan) {
  return plan.sizes.count(std::string(kAutoPeriod)) > 0 || plan.sizes.count(std::string(kAutoRevisions)) > 0;
}

bool use_quota_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  if (name == kAutoPeriod) {
    config.auto_compaction.mode = Mode::periodic;
    config.auto_compaction.period = duration_of(value);
  } else if (name == kAutoRevisions) {
    config.auto_compaction.mode = Mode::revision;
    config.auto_compaction.revisions = static_cast<std::int64_t>(value);
  } else if (name == kAutoInterval) {
    config.tuning.auto_compaction_interval = duration_of(value);
  } else {
    return false;
  }
  return true;
}

}  // namespace sim::etcd
