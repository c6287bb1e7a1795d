#include "core/service/state/growth.h"

#include <algorithm>

namespace service::inline lockstep_internal {

base::Result<Growth> measure_growth(const Schema& schema, Draft& tables) {
  const auto is_own = [&schema](TableId table) { return table < schema.own_table_count(); };
  const auto has_no_tasks = [&](TableId table) { return is_own(table) && !schema.definition().tables[table].has_tasks; };
  const base::Result<std::size_t> bytes = tables.added_bytes(is_own);
  if (!bytes) return base::fail(bytes.error());
  if (*bytes == 0) return Growth::none;

  bool starts_task = false;
  for (TableId table = 0; is_own(table); ++table) {
    if (has_no_tasks(table) || tables.size(table) > kTasksWhenFullMax) continue;
    starts_task = starts_task || tables.growth(table + 1) > tables.growth(table);
  }
  if (!starts_task || *bytes > kTaskStartBytesMax) return Growth::rows;

  const base::Result<std::size_t> other_bytes = tables.added_bytes(has_no_tasks);
  if (!other_bytes) return base::fail(other_bytes.error());
  return *other_bytes == 0 ? Growth::none : Growth::reserve;
}

base::Result<bool> has_costly_response(const Schema& schema, Draft& tables) {
  if (tables.growth(schema.keys() + 1) > tables.growth(schema.keys())) return true;
  const base::Result<std::size_t> bytes =
      tables.added_bytes([&schema](TableId table) { return table < schema.own_table_count() || table == schema.sessions(); });
  if (!bytes) return base::fail(bytes.error());
  return *bytes > 2 * kTaskStartBytesMax;
}

base::Result<RoomKind> usable_room(const Schema& schema, Draft& tables, CommandKind kind) {
  using sqlite::DiskRoom;
  const auto has_data = [&schema](TableId table) {
    return table < schema.own_table_count() && !schema.definition().tables[table].has_tasks;
  };
  const std::size_t written = tables.written_bytes(has_data);
  if (kind == CommandKind::set_version && written > 0 && written <= kTaskStartBytesMax) return &DiskRoom::cleanup;

  const base::Result<Growth> growth = measure_growth(schema, tables);
  const base::Result<bool> is_costly = growth ? has_costly_response(schema, tables) : base::fail(growth.error());
  if (!is_costly) return base::fail(is_costly.error());
  if (*growth != Growth::none || *is_costly) return &DiskRoom::data;

  if (written == 0) return &DiskRoom::erasure;
  constexpr std::ptrdiff_t kProgressRowsMax = 4;
  const auto is_written = [&](const Draft::Change& change) { return change.is_put && has_data(change.table); };
  const bool is_tick = kind == CommandKind::tick;
  if (is_tick && written <= kTaskStartBytesMax && std::ranges::count_if(tables.open_changes(), is_written) <= kProgressRowsMax)
    return &DiskRoom::cleanup;
  const base::Result<std::size_t> beyond_half = tables.added_bytes(has_data, 2);
  if (!beyond_half) return base::fail(beyond_half.error());
  return *beyond_half == 0 ? &DiskRoom::cleanup : &DiskRoom::rewrite;
}

}  // namespace service
