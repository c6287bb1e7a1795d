#include "core/service/state/growth.h"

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

}  // namespace service
