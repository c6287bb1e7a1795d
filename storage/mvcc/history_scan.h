// storage/mvcc/history_scan.h: the changes of the store in the order in which they were made, over as many turns as the reader likes.
//
// Of what is not compacted nothing is missing; below the compacted revision rows are gone, more of them at each look. A reader looks at
// compacted() on each turn, and gives up what it can no longer read whole.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/result.h"
#include "io/slice.h"
#include "storage/mvcc/revision.h"
#include "storage/mvcc/row_checksums.h"
#include "storage/mvcc/rows.h"
#include "storage/sqlite/backend.h"

namespace mvcc::inline lockstep_internal {

struct HistoryRow {
  Revision main;
  RowKind kind = RowKind::put;
  std::string_view record;  // record.h; until the turn ends
};

class HistoryScan {
 public:
  // Nothing is read before begin().
  HistoryScan() = default;
  // To the first change at `from` or later. False: the slice is over, and the search goes on with the next call. An error is the disk's, as
  // those of peek() are.
  base::Result<bool> begin(sqlite::Backend& backend, RowId last_row, Revision from, const io::Slice& slice);
  // The change that comes next, again and again until skip(); nullopt: there is none yet.
  base::Result<std::optional<HistoryRow>> peek(sqlite::Backend& backend);
  // Fails if the last peek() has passed over a row above the compacted revision. After a lost write, a stale page has a valid checksum, and
  // only `stored`, which is in memory, knows the rows that it lacks.
  base::Status check_no_row_lost(const RowChecksums& stored, Revision compacted) const;
  // Behind what peek() has just shown.
  void skip() { next_ = peeked_.next(); }

 private:
  struct Search {
    Revision from;
    std::uint64_t low = 1;
    std::uint64_t high = 0;  // invariant: rows below `low` are earlier than `from`, those at or above `high` are not
  };
  std::optional<Search> search_;  // while it lasts
  RowId next_;    // the row at or above it comes next
  RowId peeked_;  // which peek() found; 0: none
};

}  // namespace mvcc
