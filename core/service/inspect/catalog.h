// core/service/inspect/catalog.h: a service's tables as `dump` and /ui show them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/schema.h"
#include "lockstep/shape.h"

namespace service::inline lockstep_internal {

using lockstep::detail::Shape;

// Only a stored schema has the kinds `copy` and `rewrite`. Like an index, a migration has a name and internal tables.
enum class TableKind : std::uint8_t { table, set, value, index, timers, tasks, outbox, copy, rewrite, unknown };
std::string_view to_text(TableKind kind);
TableKind kind_of(const lockstep::detail::Definition& definition, TableId id);

// The library's own tables. They are shown only on request, because sessions hold the responses to clients.
inline bool is_internal_table(std::string_view name) { return name.starts_with('$'); }

struct TableInfo {
  std::string name;
  // The defaults describe a table that is in the store, but not in this build.
  TableKind kind = TableKind::unknown;
  Shape key = {.kind = Shape::Kind::unknown};
  Shape value = {.kind = Shape::Kind::unknown};
};

// All tables of this build, including the internal ones, in the order of their IDs.
std::vector<TableInfo> catalog_of(const Schema& schema);

// Returns null if the catalog has no such table.
const TableInfo* find_table(const std::vector<TableInfo>& catalog, std::string_view name);

}  // namespace service
