// storage/mvcc/loader.h: builds the key index from the rows at start.
//
// Rows come in order of their id, which is the order of change. They are collected, sorted by key, and
// appended to the index: three times faster than inserting each where it belongs.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "storage/mvcc/key_index.h"
#include "core/base/key_sorter.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/row_checksums.h"
#include "storage/sqlite/backend.h"

namespace mvcc::inline lockstep_internal {

struct Loaded {
  KeyIndex index;
  RowChecksums checksums;
  Revision current = kEmptyStoreRevision;
  RowId last_row;  // 0 in an empty store
  std::optional<Revision> compacted;  // <= current; nullopt: never
};

// For the job that opens the store, take() included: it takes longer than a turn may.
class Loader {
 public:
  explicit Loader(std::size_t block_size = kBlockSize) : block_size_(block_size), checksums_(block_size) {}

  // Requires: row.bucket is `key` or `compaction`. What is wrong with a row is remembered and told by take().
  void on_row(const sqlite::RowView& row);
  // The same for a row of `key`. It returns the record, so that the caller need not decode it again.
  base::Result<Record> on_key_row(const sqlite::RowView& row);

  // Once, after the last row. `damaged` when the rows are no history: ids or revisions that go back, a record
  // that contradicts its row, a compacted revision in the future. (A tombstone may be the first row of its key: compaction keeps such ones.)
  base::Result<Loaded> take();

 private:
  void add(const sqlite::RowView& row, const Record& record);
  void refuse(const sqlite::RowView& row, std::string_view what);

  std::size_t block_size_;
  base::KeySorter versions_;
  RowChecksums checksums_;
  Revision current_ = kEmptyStoreRevision;
  SubRevision last_sub_;
  RowId last_row_;
  std::optional<Revision> compacted_;
  base::Status status_;
};

}  // namespace mvcc
