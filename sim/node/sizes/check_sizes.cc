#include "sim/node/sizes/check_sizes.h"

#include <array>
#include <string>

#include "sim/node/sizes/tuning_sizes.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kScrubBytes = "store_scrub_bytes";
constexpr std::string_view kLogScrubDelay = "wal_scrub_delay_ms";
constexpr std::string_view kRenewalPeriod = "renewal_period_ms";
constexpr std::string_view kRenewalWithoutQuorum = "renewal_without_quorum";
constexpr std::uint64_t kScrubBytesMin = 64 << 10;
constexpr std::uint64_t kScrubBytesMax = 512 << 10;

struct CheckDelay {
  std::string_view name;
  base::Duration first;
  base::Duration last;
  base::Duration node::Tuning::* field;
};
constexpr std::array kCheckDelays = {
    CheckDelay{"store_scrub_delay_ns", std::chrono::milliseconds(20), std::chrono::milliseconds(200), &node::Tuning::store_scrub_delay},
    CheckDelay{"store_scrub_rest_ns", std::chrono::milliseconds(100), std::chrono::seconds(3), &node::Tuning::store_scrub_rest},
    CheckDelay{"state_check_interval_ns", std::chrono::milliseconds(200), std::chrono::seconds(4), &node::Tuning::state_check_interval},
};

}  // namespace

void draw_check_sizes(io::sim::Decisions& decisions, Plan& plan) {
  plan.sizes[std::string(kScrubBytes)] = kScrubBytesMin + decisions.below("plan-scrub-bytes", {}, kScrubBytesMax - kScrubBytesMin);
  draw_tuning_size(decisions, kLogScrubDelay, 100, 700, plan);
  for (const CheckDelay& delay : kCheckDelays) {
    const io::sim::Identity who{io::sim::key(delay.name)};
    plan.sizes[std::string(delay.name)] =
        static_cast<std::uint64_t>(decisions.between("plan-check-delay", who, delay.first, delay.last).count());
  }
}

bool use_check_size(std::string_view name, std::uint64_t value, node::Config& config, node::Tuning& tuning) {
  if (name == kSelfRepairSize) {
    config.self_repair = value > 1 ? node::RepairMode::all : value > 0 ? node::RepairMode::store : node::RepairMode::off;
    tuning.repairs_per_day = 1000;
    tuning.log_scrub_delay = std::chrono::milliseconds(700);
    return true;
  }
  if (name == kRenewalPeriod || name == kRenewalWithoutQuorum) {
    using node::PlannedRestarts;
    config.planned_restarts =
        std::max(config.planned_restarts, name == kRenewalPeriod ? PlannedRestarts::with_quorum : PlannedRestarts::even_without_quorum);
    return true;
  }
  // Sizes are used in the order of their names, so this one overrides the delay that `self_repair` sets.
  if (name == kLogScrubDelay) {
    tuning.log_scrub_delay = std::chrono::milliseconds(std::clamp<std::uint64_t>(value, 1, UINT32_MAX));
    return true;
  }
  if (name == kScrubBytes) {
    tuning.store_scrub_bytes = value;
    config.reports_damage = value > 0;
    return true;
  }
  for (const CheckDelay& delay : kCheckDelays) {
    if (delay.name != name) continue;
    tuning.*delay.field = base::Duration(static_cast<std::int64_t>(value));
    return true;
  }
  return false;
}

bool looks_for_rot(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kScrubBytes));
  return found != plan.sizes.end() && found->second > 0;
}

void draw_renewals(io::sim::Decisions& decisions, Plan& plan) {
  plan.sizes[std::string(kRenewalPeriod)] = 500 + decisions.below("plan-renewal-period", {}, 8000);
  if (decisions.happens("plan-renews-without-quorum", {}, 300'000)) plan.sizes[std::string(kRenewalWithoutQuorum)] = 1;
}

std::optional<base::Duration> renewal_period(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kRenewalPeriod));
  if (found == plan.sizes.end()) return std::nullopt;
  return std::chrono::milliseconds(std::clamp<std::uint64_t>(found->second, 1, UINT32_MAX));
}

}  // namespace sim
