// core/node/backup/store_snapshot.h: writes rows of a store in the format of a Raft snapshot (docs/formats/snapshot.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/backup/backup_source.h"
#include "storage/sqlite/snapshot_format.h"

namespace node::inline lockstep_internal {

// The snapshot has no padding and no checksum. Its header has the hash of its rows.
class StoreSnapshot final : public BackupSource {
 public:
  // All rows, with the store's state hash.
  StoreSnapshot(base::EntryId applied, const base::Hash128& state);
  // Only the rows of `buckets` that pass the filter. The buckets are in ascending order. The state hash is that of these rows.
  using Filter = std::function<bool(const sqlite::RowView& row)>;
  StoreSnapshot(base::EntryId applied, std::vector<sqlite::Bucket> buckets, Filter passes)
      : buckets_(std::move(buckets)), passes_(std::move(passes)), header_{applied, {}, {}} {}

  base::Result<bool> measure_some(sqlite::Rows& rows, std::size_t bytes) override;
  std::uint64_t size() const override { return size_; }
  base::Result<bool> write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out) override;
  std::string checksum() const override { return {}; }
  const std::string& storage_version() const override { return no_version_; }
  std::size_t bytes() const override { return 0; }

 private:
  // Returns the next row, or nullopt at the end. The call after that starts again at the first row.
  base::Result<std::optional<sqlite::RowView>> next(sqlite::Rows& rows);

  std::vector<sqlite::Bucket> buckets_;
  Filter passes_ = [](const sqlite::RowView& /*row*/) { return true; };
  sqlite::SnapshotHeader header_;
  bool has_state_ = false;
  bool has_written_header_ = false;
  std::size_t begun_ = 0;  // buckets
  std::uint64_t row_count_ = 0;
  std::uint64_t size_ = 0;
  const std::string no_version_;
};

}  // namespace node
