// core/node/backup/backup_source.h: produces a backup file from the rows of a store, sequentially, in a series of jobs.
//
//   measuring -> writing -> written
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/result.h"
#include "storage/sqlite/backend.h"

namespace node::inline lockstep_internal {

class BackupSource {
 public:
  virtual ~BackupSource() = default;

  // Reads some more rows, and about `bytes` of their values if it needs those. Returns false once size() is known.
  virtual base::Result<bool> measure_some(sqlite::Rows& rows, std::size_t bytes) = 0;
  // Returns the size without the checksum. A backup's size is a multiple of kChecksumAlignment (sha256.h).
  virtual std::uint64_t size() const = 0;
  // Appends at most about `bytes` bytes of the file to `out`, and perhaps none. Returns false if these were the last. Requires: it is measured.
  virtual base::Result<bool> write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out) = 0;
  // The SHA-256 of the file, which follows it (backup reference §1). Requires: it is written.
  virtual std::string checksum() const = 0;

  // Returns the version of etcd's storage format, or an empty string if there is none. It is valid once measuring has begun.
  virtual const std::string& storage_version() const = 0;
  // The memory that it holds, without `out`.
  virtual std::size_t bytes() const = 0;
};

}  // namespace node
