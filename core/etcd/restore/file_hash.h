// core/etcd/restore/file_hash.h: computes the hashes by which etcd's tools compare backups, from the file alone (backup reference §5).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/etcd/restore/backup_file.h"

namespace etcd::inline lockstep_internal {

struct FileStatus {
  std::uint32_t hash = 0;       // over all buckets
  std::int64_t revision = 0;    // the revision of the last record
  std::uint64_t key_count = 0;  // alive at the end
  std::uint64_t bytes = 0;      // without a checksum
  std::string version;          // the version of the storage format; empty before 3.6
};
// Looks at every page, too: `damaged` when two trees share one, or one in use is said to be free.
base::Result<FileStatus> status_of(const BackupFile& file);

struct FileHash {
  std::uint32_t hash = 0;
  std::int64_t revision = 0;
  std::int64_t compacted = -1;  // -1: never
  // What etcd reports, if that differs. It also hashes the empty record that `etcdutl snapshot restore --bump-revision` once wrote.
  std::optional<std::uint32_t> etcd_hash = {};
};
// What HashKV of a member would say. `revision` 0: the newest. `invalid`, in etcd's words: it is compacted, or in the future.
base::Result<FileHash> hash_kv_of(const BackupFile& file, std::int64_t revision);

}  // namespace etcd
