// apps/lockstepd/etcd_disks.h: finds the parts of etcd's `member` that symbolic links or mounts put on other disks.
//
// An import renames `member`, and writes its own files beside it. So those files do not follow a link, and a mount point cannot stay.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"

namespace lockstepd {

// Returns a warning with advice for each link that leaves the data directory. Fails with advice for a mount point. `wal_directory` is the
// value of --wal-dir.
base::Result<std::vector<std::string>> check_etcd_disks(const std::string& data_directory, const std::string& wal_directory);

}  // namespace lockstepd
