// apps/lockstepd/discovery_options.h: what the flags say of finding a cluster (discovery reference §1, §2).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstepd/command_line.h"
#include "apps/lockstepd/discovery_dns.h"
#include "core/etcd/discovery/register_client.h"
#include "io/real/tls/settings.h"

namespace lockstepd {

inline constexpr std::string_view kDefaultInitialCluster = "default=http://localhost:2380";  // etcd's

// At most one of both.
struct DiscoveryOptions {
  std::optional<etcd::RegisterConfig> registry;
  std::optional<io::real::tls::Settings> registry_tls;  // where an endpoint asks for it
  std::optional<DnsDiscovery> dns;
  bool has_log = false;  // the member has run before, so the files of `registry_tls` need not exist any more
};

// Refuses what etcd refuses: two ways to find a cluster, a token without endpoints, or the other way round. `warnings` gets what has no effect.
Parsed<DiscoveryOptions> read_discovery(const Settings& settings, bool has_log, std::vector<std::string>& warnings);

// For people: `finds its cluster …`; empty: the flags say who is in it.
std::string to_text(const DiscoveryOptions& options);

}  // namespace lockstepd
