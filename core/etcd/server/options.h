// core/etcd/server/options.h: derives the pace of revision compaction from a member's configuration.
#pragma once

#include "core/etcd/config.h"
#include "core/etcd/state/compactor.h"
#include "core/node/server/options.h"

namespace etcd::inline lockstep_internal {

CompactionPace compaction_pace(const ServerConfig& config);

}  // namespace etcd
