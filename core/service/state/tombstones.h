// core/service/state/tombstones.h: the rows by which a store says that some of its earlier rows no longer count (docs/formats/service.md).
//
// A store usually deletes a row in the transaction that has the entry which erased it. If there are too many for that, it appends a
// *tombstone* instead, and deletes the *dead* rows later. It deletes them in the order of their IDs, so the tombstone goes last.
//
// Tombstones need feature level 23. They are local: members differ in them, and no hash that members compare includes them. A Raft snapshot
// has them with their dead rows. A backup has neither.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "core/service/state/row_format.h"
#include "core/service/state/row_set.h"

namespace service::inline lockstep_internal {

// These return the encoded row. The first kills all earlier rows of the table, and perhaps its rows in `$deadlines` and `$parked`.
std::string table_tombstone(std::string_view table, bool with_deadlines);
// Requires: the IDs ascend.
std::string rows_tombstone(std::span<const std::uint64_t> ids);

class Tombstones {
 public:
  // Returns false if the row is no tombstone. The rows come in the order of their IDs.
  bool add(std::uint64_t id, const RowParts& row);
  bool is_empty() const { return ids_.size() == 0; }
  // Whether the row is dead, or is one of the tombstones. Its value does not matter.
  bool covers(std::uint64_t id, const RowParts& row) const;
  // Both at once, for any row of a store: it adds a new tombstone, and returns whether the row counts as far as is known. A tombstone
  // comes after the rows that it kills, so only a second pass is exact.
  bool passes(const sqlite::RowView& row);

 private:
  using Ends = std::map<std::string, std::uint64_t, std::less<>>;  // by table: the rows below this ID are dead

  RowSet ids_;
  Ends tables_;
  Ends deadlines_;
};

}  // namespace service
