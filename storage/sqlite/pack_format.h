// storage/sqlite/pack_format.h: a pack, which holds several small rows of `key` in one row of SQLite's (docs/formats/store.md).
//
// SQLite spends far more time on a small row than on its bytes. A pack is stored under an ID that is at least that of its last row, and all of
// its rows come after the stored row before it. So the first stored row at or above an ID is the only one that can have that row.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "storage/sqlite/backend.h"

namespace sqlite::inline lockstep_internal {

// Requires: the row has no revision, and its ID is above those in the pack and at most `pack_id`.
void append_to_pack(std::string& pack, std::uint64_t pack_id, const RowView& row);

class PackReader {
 public:
  // Has no rows.
  PackReader() = default;
  // `stored` is the pack. Its value outlives this.
  explicit PackReader(const RowView& stored) : pack_id_(stored.id), rest_(stored.value) {}

  bool is_at_end() const { return rest_.empty(); }
  // Fails as `damaged` if the pack is malformed. Requires: !is_at_end().
  base::Result<RowView> next();
  // Skips the rows below `from`. Returns nullopt if there is no other.
  base::Result<std::optional<RowView>> next_at_or_after(std::uint64_t from);

 private:
  bool take(RowView& row);
  base::Error malformed() const;

  std::uint64_t pack_id_ = 0;
  std::uint64_t next_id_min_ = 0;
  std::string_view rest_;
};

}  // namespace sqlite
