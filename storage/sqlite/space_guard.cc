#include "storage/sqlite/space_guard.h"

#include <algorithm>

#include "storage/sqlite/page.h"
#include "storage/sqlite/writer.h"

namespace sqlite::inline lockstep_internal {

namespace {
std::uint64_t shortfall(std::uint64_t wanted, std::uint64_t there) { return wanted - std::min(wanted, there); }

// Large values take no free pages.
std::uint64_t reusable_bytes(const Sizes& sizes) { return sizes.volumes.bytes > 0 ? 0 : sizes.free_pages * kPageBytes; }
}  // namespace

std::uint64_t SpaceGuard::tight_wal_bytes() const { return std::min(2 * options_.batch_bytes, options_.wal_bytes_max / 2); }

std::uint64_t SpaceGuard::spare_bytes(const Sizes& sizes) const {
  constexpr std::uint64_t kPagesPerSparePage = 64;
  return options_.appends_rows ? options_.free_bytes_min / 2 + sizes.pages / kPagesPerSparePage * kPageBytes : 0;
}

std::uint64_t SpaceGuard::reserved_bytes(const Sizes& sizes) const {
  const std::uint64_t growth = shortfall(sizes.pages * kPageBytes, space_.db_bytes) + shortfall(tight_wal_bytes(), space_.wal_bytes);
  return options_.free_bytes_min + sizes.volumes.largest_live_bytes + growth;
}

// A row larger than half a page takes a whole page. And until it is in the store it is also in the WAL, which has grown since the last
// measurement.
std::uint64_t SpaceGuard::free_bytes_needed(std::uint64_t row_bytes, const Sizes& sizes) const {
  return reserved_bytes(sizes) + spare_bytes(sizes) + shortfall(row_bytes + row_bytes / 2, reusable_bytes(sizes)) + row_bytes;
}

DiskRoom SpaceGuard::room(std::uint64_t tail_bytes, const Sizes& sizes) const {
  // The inverse of free_bytes_needed().
  const auto row_bytes_above = [&](std::uint64_t floor) {
    const std::uint64_t bytes = shortfall(space_.free_bytes, floor);
    return shortfall(std::min(bytes, (bytes / 5 + reusable_bytes(sizes) / 5) * 2), tail_bytes);
  };
  const std::uint64_t reserve = reserved_bytes(sizes);
  const std::uint64_t spare = spare_bytes(sizes);
  // The WAL's current segment has its space already, and the log is cut to make space for the next.
  constexpr std::uint64_t kSmallEntryBytes = 1U << 20U;
  return {.data = row_bytes_above(reserve + spare),
          .rewrite = row_bytes_above(reserve + spare / 2),
          .cleanup = row_bytes_above(reserve - options_.free_bytes_min / 2),
          .erasure = std::max(kSmallEntryBytes, space_.free_bytes / 4)};
}

}  // namespace sqlite
