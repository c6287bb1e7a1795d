// core/etcd/backup/backup_writer.h: writes a store as a bbolt file that etcd's tools open, sequentially, in a series of jobs.
//
//   measuring -> writing -> written
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "core/etcd/backup/records.h"
#include "core/etcd/backup/sha256.h"
#include "storage/bbolt/writer.h"

namespace etcd {

class BackupWriter {
 public:
  // `backend` is not read. `records_at_once` limits one job; between jobs the caller can cancel the backup.
  BackupWriter(sqlite::Backend& backend, const BackupMoment& moment, std::uint64_t records_at_once = 20'000);
  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  // Looks at some more rows. False: size() is known.
  base::Result<bool> measure_some(sqlite::Rows& rows);
  std::uint64_t size() const { return shape_.bytes(); }

  // Appends the next bytes to `out`: `bytes` and a little more, or those that are left. False: these were the last. Requires: it is measured.
  base::Result<bool> write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out);
  // What follows the file (backup reference §1). Requires: it is written.
  std::string checksum() const { return sum_.value(); }

  // Of etcd's storage format, once something was measured; empty while the cluster has not decided on one.
  const std::string& storage_version() const { return records_.storage_version(); }
  // What it holds in memory, `out` apart.
  std::size_t bytes() const { return records_.bytes(); }

 private:
  BackupRecords records_;
  const std::uint64_t records_at_once_;
  std::string pages_;  // written, but not yet handed to the caller
  std::unique_ptr<bbolt::FileWriter> writer_;
  bbolt::FileShape shape_;
  Sha256 sum_;
  bool is_measured_ = false;
  bool has_begun_ = false;  // to write
};

}  // namespace etcd
