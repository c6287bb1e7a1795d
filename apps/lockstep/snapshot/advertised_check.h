// apps/lockstep/snapshot/advertised_check.h: checks a member's advertised peer URLs against --initial-cluster, as a starting server does.
#pragma once

#include "core/base/result.h"
#include "core/etcd/config.h"

namespace lockstep {

// If the URLs differ as text, resolves their host names, for at most 30 s. Requires: etcd::validate_bootstrap(config) succeeded.
base::Status check_advertised_urls(const etcd::ServerConfig& config);

}  // namespace lockstep
