// storage/mvcc/row_checksums.h: the CRC of each row of the bucket `key`, so that a compaction's hash (hash.h) reads no row.
//
// The CRC of a concatenation follows from the CRCs and sizes of its parts. A row costs about ten bytes here. Rows are kept in blocks, and a
// block in which nothing is removed counts as one part.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/crc32c.h"
#include "storage/mvcc/revision.h"
#include "storage/sqlite/backend.h"

namespace mvcc::inline lockstep_internal {

// What a compaction does with a row at or below its revision.
enum class RowFate : std::uint8_t { kept, removed, hashed_and_removed };

class RowChecksums {
 public:
  struct Part {
    std::uint32_t crc = 0;
    std::uint64_t size = 0;
  };
  struct Entry {
    RowId row;
    Revision revision;
    Part part;
  };
  // Where a compaction's pass over the rows stands.
  struct Pass {
    Revision revision;
    base::Crc32c crc;
    RowId next = {};
    bool is_done = false;
  };

  explicit RowChecksums(std::size_t block_size) : block_size_(block_size) {}

  // Add the rows in the order of their IDs.
  void add(const sqlite::RowView& row);
  // The next rows from `first` on, up to the end of their block. Empty after the last row.
  std::vector<Entry> block_from(RowId first) const;

  // Hashes the next block of the pass, and forgets its removed rows. All rows below `first_removed` are kept; `fate` is asked in order about
  // others. Returns the cost, in rows. Requires: !pass.is_done.
  std::uint64_t compact_block(Pass& pass, RowId first_removed, const std::function<RowFate(RowId)>& fate);

 private:
  struct Block {
    void append(const Entry& entry);
    std::vector<Entry> entries() const;

    std::string bytes;  // for each row: the increase of ID and revision, and the size, as varints; then the CRC
    std::size_t count = 0;
    RowId last_row;
    Revision last_revision;
    std::optional<Part> whole;  // computed when it is needed
  };
  using Blocks = absl::btree_map<RowId, Block>;  // the key is at or below the block's first row

  void replace(Blocks::iterator block, const std::vector<Entry>& kept);

  std::size_t block_size_;
  Blocks blocks_;
};

}  // namespace mvcc
