// apps/lockstepd/etcd_files.h: keeps lockstepd from starting beside etcd's data that it does not import (etcd_importer.h).
//
// It would ignore those files, and serve an empty or an old store.
#pragma once

#include <filesystem>

#include "apps/lockstepd/program.h"
#include "core/base/result.h"

namespace lockstepd {

// Fails with advice if `path` is or contains etcd's database, WAL or raft snapshots. Follows links. Ignores backups that are not named
// `db`, the files that an import has kept, and the names in volume_names.h.
base::Status check_no_etcd_data(const std::filesystem::path& path);

// Whether the file is a database or a backup of etcd, judged by its first bytes.
bool is_etcd_database(const std::filesystem::path& path);

}  // namespace lockstepd
