// apps/lib/hosting/dump/paced_vfs.h: SQLite's own VFS, changed so that it does not stall a member on the same disk.
//
// The kernel would gather gigabytes of writes, and send them to the device at once. This VFS syncs a file after each megabyte, and frees a
// temporary file in steps (io/real/space_reclaimer.h).
#pragma once

#include <sqlite3.h>

namespace hosting::dump::inline lockstep_internal {

// The first call registers it, but not as the default.
sqlite3_vfs& paced_vfs();

}  // namespace hosting::dump
