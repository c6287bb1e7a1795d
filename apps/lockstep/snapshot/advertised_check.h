// apps/lockstep/snapshot/advertised_check.h: whether the initial cluster has the URLs for a member that it advertises, as a server checks it at its start.
#pragma once

#include "core/base/result.h"
#include "core/etcd/config.h"

namespace lockstep {

// Where the texts differ, host names are looked up, for half a minute at most. Requires: etcd::validate_bootstrap(config) succeeded.
base::Status check_advertised_urls(const etcd::ServerConfig& config);

}  // namespace lockstep
