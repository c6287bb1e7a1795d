#include "core/etcd/config.h"

namespace etcd::inline lockstep_internal {

std::int64_t ServerConfig::lease_ttl_min() const {
  const std::int64_t ticks = 3 * (election_timeout / heartbeat_interval) / 2;
  return std::chrono::ceil<std::chrono::seconds>(ticks * heartbeat_interval).count();
}

base::Status validate(const ServerConfig& config) { return node::validate(config, config.tuning); }

}  // namespace etcd
