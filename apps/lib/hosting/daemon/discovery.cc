#include "apps/lib/hosting/daemon/discovery.h"

#include <utility>

#include "io/real/tls/credentials.h"
#include "io/with_network.h"

namespace hosting::inline lockstep_internal {

Discovery::Discovery(const DiscoveryOptions& options, io::real::RealWorld& world)
    : options_(options), network_(world.world()), world_(io::with_network(world.world(), network_)) {
  if (options.registry) finder_ = std::make_unique<node::RegisterClient>(world_, *options.registry);
  if (options.dns) finder_ = std::make_unique<DnsFinder>(world.loop(), world.world().observer, *options.dns);
}

base::Status Discovery::secure() {
  if (!options_.registry_tls) return {};
  auto credentials = std::make_shared<io::real::tls::Credentials>(*options_.registry_tls);
  if (base::Status checked = credentials->check(); !checked && !options_.has_log) return checked;
  network_.secure_clients(std::move(credentials));
  return {};
}

}  // namespace hosting
