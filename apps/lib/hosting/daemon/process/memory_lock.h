// apps/lib/hosting/daemon/process/memory_lock.h: implements --memory-mlock.
#pragma once

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Locks all current and future memory of the process (keys, caches and code), so that it is never swapped out. Fails with `invalid` if the
// amount of locked memory is limited, because the process would later run out of memory.
base::Status lock_memory();

}  // namespace hosting
