// storage/sqlite/space_guard.h: decides whether the disk has space for new data, or only for operations that free space.
//
// Writes that were already accepted must still reach the files, and freeing space needs space too: a compaction goes through `-wal`,
// cleaning copies a volume, and the WAL needs its next segment. So new data is refused while that much is still free, before any write fails.
//
// Where rows are appended, an overwrite leaves a gap in an old page and fills a new one. The store closes gaps only once a page has many.
// So it keeps a *spare* beyond that reserve, and each kind of write (DiskRoom) has its own floor of free space:
//
//   free space   ---- reserve + spare ------ reserve + spare / 2 ------ about half of the reserve ------ 0
//   admitted     all   |   no more data       |   no more rewrites       |   only erasures
#pragma once

#include <cstdint>

#include "storage/sqlite/backend.h"

namespace sqlite::inline lockstep_internal {

struct Sizes;

// The sizes that a job measured when it ended.
struct Space {
  std::uint64_t free_bytes = 0;  // the free space of the disk
  std::uint64_t db_bytes = 0;    // the current file sizes
  std::uint64_t wal_bytes = 0;
};

class SpaceGuard {
 public:
  explicit SpaceGuard(const BackendOptions& options) : options_(options) {}

  void measure(const Space& space) { space_ = space; }
  // `row_bytes` counts the rows that are applied but not written yet, and those about to be added.
  bool has_room_for(std::uint64_t row_bytes, const Sizes& sizes) const { return space_.free_bytes >= free_bytes_needed(row_bytes, sizes); }
  // Whether the disk is nearly full, so that optional uses of space should shrink.
  bool is_tight(std::uint64_t row_bytes, const Sizes& sizes) const {
    return space_.free_bytes < free_bytes_needed(row_bytes, sizes) + 2 * options_.free_bytes_min;
  }
  DiskRoom room(std::uint64_t tail_bytes, const Sizes& sizes) const;
  std::uint64_t free_bytes() const { return space_.free_bytes; }
  // The size of `-wal` that triggers a checkpoint on a nearly full disk.
  std::uint64_t tight_wal_bytes() const;

 private:
  std::uint64_t spare_bytes(const Sizes& sizes) const;
  std::uint64_t reserved_bytes(const Sizes& sizes) const;
  std::uint64_t free_bytes_needed(std::uint64_t row_bytes, const Sizes& sizes) const;

  const BackendOptions& options_;
  Space space_{UINT64_MAX, 0, 0};  // not measured yet
};

}  // namespace sqlite
