#include "sim/etcd/sizes/check_sizes.h"

#include <array>
#include <string>

namespace sim::etcd {

namespace {

constexpr std::string_view kScrubBytes = "store_scrub_bytes";
constexpr std::uint64_t kScrubBytesMin = 64 << 10;
constexpr std::uint64_t kScrubBytesMax = 512 << 10;
constexpr std::string_view kInitialCheck = "initial_corrupt_check";
constexpr std::string_view kCompactionCheck = "compact_hash_check";

struct CheckDelay {
  std::string_view name;
  base::Duration first;
  base::Duration last;
  base::Duration& (*field)(::etcd::ServerConfig& config);
};
constexpr std::array kCheckDelays = {
    CheckDelay{"store_scrub_delay_ns", std::chrono::milliseconds(20), std::chrono::milliseconds(200),
               [](::etcd::ServerConfig& config) -> base::Duration& { return config.tuning.store_scrub_delay; }},
    CheckDelay{"store_scrub_rest_ns", std::chrono::milliseconds(100), std::chrono::seconds(3),
               [](::etcd::ServerConfig& config) -> base::Duration& { return config.tuning.store_scrub_rest; }},
    CheckDelay{"state_check_interval_ns", std::chrono::milliseconds(200), std::chrono::seconds(4),
               [](::etcd::ServerConfig& config) -> base::Duration& { return config.tuning.state_check_interval; }},
    CheckDelay{"corrupt_check_time_ns", std::chrono::milliseconds(300), std::chrono::seconds(5),
               [](::etcd::ServerConfig& config) -> base::Duration& { return config.corrupt_check_time; }},
    CheckDelay{"compact_hash_check_time_ns", std::chrono::milliseconds(300), std::chrono::seconds(5),
               [](::etcd::ServerConfig& config) -> base::Duration& { return config.compact_hash_check_time; }},
    CheckDelay{"downgrade_check_time_ns", std::chrono::milliseconds(300), std::chrono::seconds(5),
               [](::etcd::ServerConfig& config) -> base::Duration& { return config.downgrade_check_time; }},
};

}  // namespace

void draw_check_sizes(io::sim::Decisions& decisions, Plan& plan) {
  plan.sizes[std::string(kScrubBytes)] = kScrubBytesMin + decisions.below("plan-scrub-bytes", {}, kScrubBytesMax - kScrubBytesMin);
  for (const CheckDelay& delay : kCheckDelays) {
    const io::sim::Identity who{io::sim::key(delay.name)};
    plan.sizes[std::string(delay.name)] =
        static_cast<std::uint64_t>(decisions.between("plan-check-delay", who, delay.first, delay.last).count());
  }
  plan.sizes[std::string(kInitialCheck)] = decisions.below("plan-initial-check", {}, 2);
  plan.sizes[std::string(kCompactionCheck)] = 1;
}

bool use_check_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  if (name == kScrubBytes) {
    config.tuning.store_scrub_bytes = value;
    config.reports_damage = value > 0;
    return true;
  }
  if (name == kInitialCheck) {
    config.initial_corrupt_check = value != 0;
    return true;
  }
  if (name == kCompactionCheck) {
    config.compact_hash_check = value != 0;
    return true;
  }
  for (const CheckDelay& delay : kCheckDelays) {
    if (delay.name != name) continue;
    delay.field(config) = base::Duration(static_cast<std::int64_t>(value));
    return true;
  }
  return false;
}

bool looks_for_rot(const Plan& plan) {
  const auto found = plan.sizes.find(std::string(kScrubBytes));
  return found != plan.sizes.end() && found->second > 0;
}

}  // namespace sim::etcd
