// apps/lockstepd/etcd_files.h: keeps lockstepd from starting on etcd's data.
//
// It does not read etcd's files, so it would ignore them and serve an empty or an old store.
#pragma once

#include <filesystem>

#include "apps/lockstepd/program.h"
#include "core/base/result.h"

namespace lockstepd {

// Fails with advice if `path` is or contains etcd's database, WAL or raft snapshots. Follows links. Ignores backups that are not named
// `db`, and the names in volume_names.h.
base::Status check_no_etcd_data(const std::filesystem::path& path);

// Whether the file is a database or a backup of etcd, judged by its first bytes.
bool is_etcd_database(const std::filesystem::path& path);

}  // namespace lockstepd
