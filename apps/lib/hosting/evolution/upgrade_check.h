// apps/lib/hosting/evolution/upgrade_check.h: runs an upgrade on a copy of a backup as a leader would, and prints what it finds.
#pragma once

#include <cstdint>
#include <vector>

#include "apps/lib/archive/service_archive.h"
#include "apps/lib/hosting/evolution/last_reads.h"
#include "apps/lib/hosting/evolution/scratch_service.h"

namespace hosting::evolution::inline lockstep_internal {

// Returns the number of problems. `scratch` is not open yet, and must not be used afterwards.
base::Result<std::uint64_t> check_upgrade(ScratchService& scratch, const service::BackupFile& backup,
                                          const std::vector<archive::Invariant>& invariants, LastReads& last_reads);

}  // namespace hosting::evolution
