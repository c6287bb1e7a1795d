// apps/lockstepd/compaction_options.h: reads the flags for automatic compaction, which the leader performs (behaviour reference §8.4).
#pragma once

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lockstepd/program.h"
#include "core/etcd/config.h"

namespace lockstepd {

Parsed<etcd::AutoCompaction> read_auto_compaction(const Settings& settings);

}  // namespace lockstepd
