#include "apps/lib/hosting/dump/row_sorter.h"

#include <string>

namespace hosting::dump::inline lockstep_internal {

base::Result<RowSorter> RowSorter::create() {
  base::Result<Database> database = Database::create("");
  if (!database) return base::fail(database.error());
  if (const base::Status made = database->run("CREATE TABLE stored (id INTEGER PRIMARY KEY, name BLOB, key BLOB, value BLOB)"); !made) {
    return base::fail(made.error());
  }
  base::Result<Database::Statement> insert = database->prepare("INSERT INTO stored VALUES (?, ?, ?, ?)");
  if (!insert) return base::fail(insert.error());
  return RowSorter(std::move(*database), std::move(*insert));
}

base::Status RowSorter::add(std::uint64_t id, const service::RowParts& row) {
  sqlite3_bind_int64(insert_.get(), 1, static_cast<std::int64_t>(id));
  bind_blob(insert_, 2, row.table);
  bind_blob(insert_, 3, row.key);
  bind_blob(insert_, 4, row.value);
  return database_.run(insert_);
}

base::Status RowSorter::for_each(const std::function<base::Status(const service::RowParts&)>& visit) {
  // Only the keys are sorted, because a merge holds one record of each run in memory, and a value may have 64 MiB.
  if (base::Status sorted = database_.run("CREATE INDEX in_order ON stored (name, key, id DESC)"); !sorted) return sorted;
  const base::Result<Database::Statement> select =
      database_.prepare("SELECT name, key, value FROM stored INDEXED BY in_order ORDER BY name, key, id DESC");
  if (!select) return base::fail(select.error());
  std::string last_table;
  std::string last_key;
  for (bool is_first = true;; is_first = false) {
    const base::Result<bool> has_row = database_.step(*select);
    if (!has_row) return base::fail(has_row.error());
    if (!*has_row) return {};
    const service::RowParts row{column_bytes(*select, 0), column_bytes(*select, 1), column_bytes(*select, 2)};
    if (!is_first && row.key == last_key && row.table == last_table) continue;
    last_table = row.table;
    last_key = row.key;
    if (base::Status visited = visit(row); !visited) return visited;
  }
}

}  // namespace hosting::dump
