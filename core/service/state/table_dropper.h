// core/service/state/table_dropper.h: applies the entry that drops a table's rows, in as many turns as that needs.
//
// The entry takes the table's rows out of the cache, and its deadlines out of their tables. Its last step hands the table's index over to
// the dead rows, and appends the tombstone (tombstones.h). The table has all of its rows until then. The store's batch stays open
// meanwhile, so after a crash the store has none of this.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "core/service/state/observers.h"
#include "core/service/state/store.h"
#include "io/budget.h"

namespace service::inline lockstep_internal {

class TableDropper {
 public:
  // All references outlive it. `on_change` may be empty. Requires: the entry has written the header.
  TableDropper(Store& store, const Schema& schema, std::string_view table, const ChangeObserver& on_change);

  // Works for one slice. Returns true when the table is empty, and the header is written again.
  bool advance(io::Budget& budget);

 private:
  bool kill_next_deadline();
  void finish();

  Store& store_;
  const ChangeObserver& on_change_;
  const TableId table_;
  const bool has_deadlines_;
  std::size_t deadlines_left_;  // at most

  const std::array<TableId, 2> schedules_;  // the tables in which it looks for them
  std::size_t schedule_ = 0;
  std::string last_key_;  // that it has seen there
};

}  // namespace service
