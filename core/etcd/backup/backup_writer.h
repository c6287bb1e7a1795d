// core/etcd/backup/backup_writer.h: writes a store as a bbolt file that etcd's tools open, sequentially, in a series of jobs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "core/etcd/backup/records.h"
#include "core/etcd/limits.h"
#include "core/node/backup/backup_source.h"
#include "core/node/backup/sha256.h"
#include "storage/bbolt/writer.h"

namespace etcd::inline lockstep_internal {

class BackupWriter final : public node::BackupSource {
 public:
  // `backend` is not read. `records_at_once` limits one job; between jobs the caller can cancel the backup.
  BackupWriter(sqlite::Backend& backend, const BackupMoment& moment, std::uint64_t records_at_once = 20'000, const Limits& limits = {});
  BackupWriter(const BackupWriter&) = delete;
  BackupWriter& operator=(const BackupWriter&) = delete;

  base::Result<bool> measure_some(sqlite::Rows& rows, std::size_t bytes) override;
  std::uint64_t size() const override { return shape_.bytes(); }
  base::Result<bool> write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out) override;
  std::string checksum() const override { return sum_.value(); }
  const std::string& storage_version() const override { return records_.storage_version(); }
  std::size_t bytes() const override { return records_.bytes(); }

 private:
  BackupRecords records_;
  const std::uint64_t records_at_once_;
  std::string pages_;  // written, but not yet handed to the caller
  std::unique_ptr<bbolt::FileWriter> writer_;
  bbolt::FileShape shape_;
  node::Sha256 sum_;
  bool is_measured_ = false;
  bool has_begun_ = false;  // to write
};

}  // namespace etcd
