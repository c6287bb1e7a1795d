// storage/sqlite/recent_packs.h: caches the packs that the loop has read, so that their other rows need no SQL.
//
// SQLite's own cache cannot do that for a busy member, because each commit of the writer empties it. An appended row never changes, so a copy
// of a pack has the right value for each of its rows that still exists.
//
// Eviction goes around the IDs, and spares once each pack that was found since the last round (CLOCK).
#pragma once

#include <absl/container/btree_map.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "storage/sqlite/backend.h"
#include "storage/sqlite/pack_format.h"

namespace sqlite::inline lockstep_internal {

class RecentPacks {
 public:
  // Requires: the row exists. The view lives until the next change of the cache.
  std::optional<std::string_view> find(std::uint64_t id);
  // Requires: `stored` is a pack whose first row can be read.
  void keep(const RowView& stored);
  void evict_down_to(std::uint64_t bytes);
  // Call it when a row is discarded. Otherwise the cache would fill with garbage.
  void forget(std::uint64_t id);

  // An estimate, with the allocator's rounding.
  std::uint64_t memory_bytes() const { return bytes_; }

 private:
  // It is small, so that a search of the B-tree reads few lines of memory.
  struct Pack {
    std::unique_ptr<char[]> bytes;     // NOLINT(modernize-avoid-c-arrays)
    std::uint32_t first_distance = 0;  // from its first row to its own ID
    std::uint16_t size = 0;
    bool was_found = false;
  };
  using Packs = absl::btree_map<std::uint64_t, Pack>;

  Packs::iterator pack_of(std::uint64_t id);
  void erase(Packs::iterator pack);

  Packs packs_;             // by the ID under which they are stored
  std::uint64_t hand_ = 0;  // eviction continues at this ID
  std::uint64_t bytes_ = 0;
  // The rest of the pack behind the row that was found last, because a scan often needs that next.
  PackReader rest_;
  std::uint64_t found_id_ = 0;
  std::uint64_t found_pack_id_ = 0;  // 0: there is no rest
};

}  // namespace sqlite
