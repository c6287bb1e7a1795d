// core/service/state/dead_rows.h: the rows that a tombstone has killed (tombstones.h), until the store has deleted them.
//
// Invariant: they leave in the order of their IDs. So each page is written once, and a tombstone outlasts the rows that it has killed.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/key_map.h"
#include "core/service/state/row_set.h"
#include "io/budget.h"

namespace service::inline lockstep_internal {

class DeadRows {
 public:
  void add(std::uint64_t id) { ids_.insert(id); }
  // `keys` has encoded RowIds, of which the superseded ones count only if they are in `garbage`.
  void add_table(base::KeyMap keys, RowSet garbage) { tables_.push_back({std::move(keys), std::move(garbage)}); }

  std::uint64_t count() const;
  bool is_empty() const { return ids_.size() == 0 && tables_.empty(); }
  // Removes and returns the lowest ID. Returns nullopt if it has only done a step towards finding that. Requires: it is not empty.
  std::optional<std::uint64_t> take(io::Budget& budget);

 private:
  struct Table {
    base::KeyMap keys;
    RowSet garbage;
  };

  RowSet ids_;
  std::deque<Table> tables_;  // whose IDs are not in `ids_` yet
};

}  // namespace service
