// apps/lockstepd/compaction_options.h: reads the flags for automatic compaction, which the leader performs (behaviour reference §8.4).
#pragma once

#include "apps/lockstepd/program.h"
#include "apps/settings/command_line.h"
#include "core/etcd/config.h"

namespace lockstepd {

Parsed<etcd::AutoCompaction> read_auto_compaction(const Settings& settings);

}  // namespace lockstepd
