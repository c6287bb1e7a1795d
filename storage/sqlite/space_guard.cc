#include "storage/sqlite/space_guard.h"

#include <algorithm>

#include "storage/sqlite/page.h"
#include "storage/sqlite/writer.h"

namespace sqlite::inline lockstep_internal {

namespace {
std::uint64_t shortfall(std::uint64_t wanted, std::uint64_t there) { return wanted - std::min(wanted, there); }
}  // namespace

std::uint64_t SpaceGuard::tight_wal_bytes() const { return std::min(2 * options_.batch_bytes, options_.wal_bytes_max / 2); }

std::uint64_t SpaceGuard::free_bytes_needed(std::uint64_t row_bytes, const Sizes& sizes) const {
  // A row larger than half a page takes a whole page. And until it is in the store it is also in the WAL, which has grown since the last
  // measurement.
  const std::uint64_t rows = row_bytes + row_bytes / 2;
  const std::uint64_t reusable = sizes.volumes.bytes > 0 ? 0 : sizes.free_pages * kPageBytes;  // large values take no free pages
  const std::uint64_t growth = shortfall(sizes.pages * kPageBytes, space_.db_bytes) + shortfall(rows, reusable) + row_bytes;
  return options_.free_bytes_min + sizes.volumes.largest_live_bytes + growth + shortfall(tight_wal_bytes(), space_.wal_bytes);
}

}  // namespace sqlite
