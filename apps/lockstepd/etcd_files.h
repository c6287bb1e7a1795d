// apps/lockstepd/etcd_files.h: keeps etcd and lockstepd from starting on each other's data directories.
//
// Neither reads the other's files, so either would ignore them and serve an empty or an old store.
#pragma once

#include <filesystem>
#include <string_view>

#include "core/base/result.h"
#include "io/real/data_directory.h"

namespace lockstepd {

// etcd keeps its data in a directory of this name, and cannot start if the name belongs to a file: our marker.
inline constexpr std::string_view kEtcdDirectory = "member";
// The marker if --wal-dir needs `member` as a directory. etcd refuses a data directory that has both names.
inline constexpr std::string_view kSecondMarker = "proxy";

// Any small plain file with a marker's name counts, since a crash may have cut its text short.
bool is_marker(const std::filesystem::path& path);

// Creates the marker if it is missing, and makes it durable. Call it before the directory gets any data.
base::Status write_marker(const io::real::DataDirectory& directory);

// Fails with advice if `path` is or contains etcd's database, WAL or raft snapshots. Follows links. Ignores backups that are not named
// `db`, and the names in volume_names.h.
base::Status check_no_etcd_data(const std::filesystem::path& path);

// Whether the file is a database or a backup of etcd, judged by its first bytes.
bool is_etcd_database(const std::filesystem::path& path);

}  // namespace lockstepd
