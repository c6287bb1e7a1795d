// apps/lib/hosting/settings/discovery_options.h: reads the flags for cluster discovery (discovery reference §1, §2).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/dns/discovery_dns.h"
#include "core/node/discovery/register_client.h"
#include "io/real/tls/settings.h"

namespace hosting::inline lockstep_internal {

inline constexpr std::string_view kDefaultInitialCluster = "default=http://localhost:2380";  // etcd's

// At most one of `registry` and `dns` is set.
struct DiscoveryOptions {
  std::optional<node::RegisterConfig> registry;
  std::optional<io::real::tls::Settings> registry_tls;  // set if an endpoint uses TLS
  std::optional<DnsDiscovery> dns;
  bool has_log = false;  // the member has run before, so the files of `registry_tls` need not exist
};

// The client endpoints of another cluster. One without a scheme uses TLS if `has_tls` is set.
Parsed<std::vector<io::Address>> read_endpoints(const Settings& settings, const std::string& flag, bool has_tls);

// Rejects what etcd rejects: two discovery methods, a token without endpoints, or endpoints without a token. Adds a warning for each
// setting that has no effect.
Parsed<DiscoveryOptions> read_discovery(const Settings& settings, bool has_log, std::vector<std::string>& warnings);

// Describes the discovery method for --check. Returns an empty string if none is configured.
std::string to_text(const DiscoveryOptions& options);

}  // namespace hosting
