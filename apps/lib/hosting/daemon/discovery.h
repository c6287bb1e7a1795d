// apps/lib/hosting/daemon/discovery.h: creates the ClusterFinder (DNS or discovery service) that the flags select.
#pragma once

#include <memory>

#include "apps/lib/hosting/settings/discovery_options.h"
#include "core/base/result.h"
#include "core/node/discovery/cluster_finder.h"
#include "io/real/world.h"
#include "io/tls/secure_network.h"

namespace hosting::inline lockstep_internal {

class Discovery {
 public:
  // `options` and `world` must outlive this object.
  Discovery(const DiscoveryOptions& options, io::real::RealWorld& world);
  Discovery(const Discovery&) = delete;
  Discovery& operator=(const Discovery&) = delete;

  // Loads the TLS certificates. Call it before the finder is used.
  base::Status secure();
  // Returns null if --initial-cluster lists the members.
  node::ClusterFinder* finder() { return finder_.get(); }

 private:
  const DiscoveryOptions& options_;
  io::tls::SecureNetwork network_;  // uses the --discovery-* certificates
  const io::World world_;
  std::unique_ptr<node::ClusterFinder> finder_;
};

}  // namespace hosting
