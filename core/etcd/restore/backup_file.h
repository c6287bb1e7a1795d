// core/etcd/restore/backup_file.h: reads an etcd database, which is the format of backups (docs/etcd/backup.md, section 4).
//
// The file may come from etcd 3.4 or later, from this server's `snapshot save`, or from a copy of an etcd data directory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "storage/bbolt/reader.h"

namespace etcd::inline lockstep_internal {

class BackupFile {
 public:
  // An `invalid` error names the actual type of the file, if that is recognised. `source` outlives this.
  static base::Result<BackupFile> open(bbolt::Source& source);

  const bbolt::Reader& pages() const { return pages_; }

  // Its history begins here; 0: nothing was ever compacted. What is older may still be there.
  std::int64_t compacted() const { return compacted_; }
  // Returns a version such as `3.7.0`, or an empty string for a backup from before etcd 3.6.
  const std::string& storage_version() const { return storage_version_; }

  // Calls visit(key, value) for each record, in order, until it returns an error. One without such a bucket has none.
  template <typename Visit>
  base::Status visit(std::string_view bucket, Visit&& visit) const;

 private:
  explicit BackupFile(bbolt::Reader pages) : pages_(pages) {}
  base::Status read_meta();

  bbolt::Reader pages_;
  std::int64_t compacted_ = 0;
  std::string storage_version_;
};

template <typename Visit>
base::Status BackupFile::visit(std::string_view bucket, Visit&& visit) const {
  base::Result<std::optional<bbolt::Cursor>> cursor = pages_.find(bucket);
  if (!cursor) return base::fail(cursor.error());
  if (!*cursor) return {};
  for (;;) {
    const base::Result<std::optional<bbolt::Element>> record = (*cursor)->next();
    if (!record) return base::fail(record.error());
    if (!*record) return {};
    if ((*record)->is_bucket) return base::fail(base::Code::damaged, "the backup has a bucket within the bucket " + std::string(bucket));
    if (base::Status visited = visit((*record)->key, (*record)->value); !visited) return visited;
  }
}

}  // namespace etcd
