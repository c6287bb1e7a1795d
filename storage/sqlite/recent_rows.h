// storage/sqlite/recent_rows.h: caches the rows that the loop read recently, so that a repeated read needs no SQL.
//
// The cache is direct-mapped by row ID. A row evicts the one in its slot, unless a view of that one was returned in the current turn.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/sqlite/backend.h"

namespace sqlite::inline lockstep_internal {

// This cache's share of the page cache size. SQLite gets the rest.
inline std::uint64_t recent_bytes_max(const BackendOptions& options) { return options.page_cache_bytes / 4; }

// The size limit of a cache of appended rows, or of their packs. Only lookups raise it.
class GrowingLimit {
 public:
  explicit GrowingLimit(const BackendOptions& options)
      : limit_(options.scan_cache_bytes), limit_max_(limit_ + options.lookup_cache_bytes) {}

  // Returns the limit, now that a read of this kind has brought the cache to `bytes`.
  std::uint64_t after(ReadKind kind, std::uint64_t bytes) {
    if (kind == ReadKind::lookup) limit_ = std::clamp(bytes, limit_, limit_max_);
    return limit_;
  }

 private:
  std::uint64_t limit_;
  std::uint64_t limit_max_;
};

class RecentRows {
 public:
  // With 0 places, nothing is cached.
  RecentRows(std::size_t places, std::uint64_t bytes_max) : place_count_(places), bytes_max_(bytes_max) {}

  // The view lives until end_turn().
  std::optional<RowView> find(std::uint64_t id);
  // Caches a copy if there is space. Requires: the row is of the bucket `key`.
  void keep(const RowView& row);
  // Call it when the row changes or is deleted. Existing views stay valid.
  void forget(std::uint64_t id);
  void end_turn() { ++turn_; }

  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Place {
    bool is_taken = false;
    std::uint64_t seen_in = 0;  // the last turn that returned a view of it; 0: none
    std::uint64_t id = 0;
    std::int64_t main = 0;
    std::int64_t sub = 0;
    std::string value;
  };

  const std::size_t place_count_;
  const std::uint64_t bytes_max_;  // the size limit for values
  std::uint64_t bytes_ = 0;
  std::uint64_t turn_ = 1;
  std::uint64_t highest_id_ = 0;  // that was ever cached
  std::vector<Place> places_;     // allocated for the first row
};

}  // namespace sqlite
