// core/service/state/drops.h: when a table may be dropped, and how its rows go.
//
//   planned   A build declares the drop. Its version waits while there is an obstacle.
//   dropped   The cluster has that version. No handler uses the table, none of its work runs, and one entry removes its rows
//             (table_dropper.h).
//
// These rules depend only on a stored schema and the rows, and never on this build's declarations.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/evolution/stored_schema.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

struct DropObstacle {
  std::string table;
  std::string reason;            // with the remedy
  bool is_running_task = false;  // it ends by itself
};

// What keeps the state from going from the schema `before`, which may be null, to `after`.
std::optional<DropObstacle> drop_obstacle(const Schema& schema, const TableKeys& tables, const StoredSchema* before,
                                          const StoredSchema& after);

// A sentence that names the rows which this version and the later ones drop, to follow a reason. Empty if there are none.
std::string loss_text(const TableKeys& tables, const StoredSchema& planned, std::uint32_t version);

// The dropped tables that still have rows.
std::vector<TableId> unerased_tables(const TableKeys& tables, const StoredSchema& stored);
// Whether each row of this table has a row in `$deadlines` or `$parked`.
bool has_deadlines(const StoredSchema& stored, std::string_view table);
// One step of a drop below feature level 23. It has no effect unless the table is dropped. `rows` is a transaction on `tables`.
void erase_dropped(Transaction& rows, const TableKeys& tables, const StoredSchema& stored, std::string_view table, std::uint64_t count);

}  // namespace service
