#include "sim/etcd/sizes/check_sizes.h"

#include <chrono>
#include <string>
#include <utility>

#include "sim/node/sizes/sizes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::ServerConfig;

constexpr std::string_view kInitialCheck = "initial_corrupt_check";
constexpr std::string_view kCompactionCheck = "compact_hash_check";
constexpr std::pair<std::string_view, base::Duration ServerConfig::*> kCheckTimes[] = {
    {"corrupt_check_time_ns", &ServerConfig::corrupt_check_time},
    {"compact_hash_check_time_ns", &ServerConfig::compact_hash_check_time},
    {"downgrade_check_time_ns", &ServerConfig::downgrade_check_time},
};

}  // namespace

void draw_etcd_check_sizes(io::sim::Decisions& decisions, Plan& plan) {
  for (const auto& [name, field] : kCheckTimes) {
    const base::Duration time =
        decisions.between("plan-check-delay", {io::sim::key(name)}, std::chrono::milliseconds(300), std::chrono::seconds(5));
    plan.sizes[std::string(name)] = static_cast<std::uint64_t>(time.count());
  }
  plan.sizes[std::string(kInitialCheck)] = decisions.below("plan-initial-check", {}, 2);
  plan.sizes[std::string(kCompactionCheck)] = 1;
}

bool use_etcd_check_size(std::string_view name, std::uint64_t value, ::etcd::ServerConfig& config) {
  if (name == kInitialCheck) {
    config.initial_corrupt_check = value != 0;
    return true;
  }
  if (name == kCompactionCheck) {
    config.compact_hash_check = value != 0;
    return true;
  }
  for (const auto& [known, field] : kCheckTimes) {
    if (known != name) continue;
    config.*field = duration_of(value);
    return true;
  }
  return false;
}

}  // namespace sim::etcd
