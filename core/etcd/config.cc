#include "core/etcd/config.h"

namespace etcd::inline lockstep_internal {

std::int64_t ServerConfig::lease_ttl_min() const {
  const std::int64_t ticks = 3 * (election_timeout / heartbeat_interval) / 2;
  return std::chrono::ceil<std::chrono::seconds>(ticks * heartbeat_interval).count();
}

base::Status validate(const ServerConfig& config) {
  if (config.listen_client.empty()) return base::fail(base::Code::invalid, "--listen-client-urls must name at least one URL");
  if (config.advertise_client_urls.empty()) return base::fail(base::Code::invalid, "--advertise-client-urls must name at least one URL");
  return node::validate(config, config.tuning);
}

}  // namespace etcd
