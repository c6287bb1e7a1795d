#include "core/service/inspect/catalog.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace service::inline lockstep_internal {

namespace {

using lockstep::detail::shape_of;

Shape named(std::string_view name, Shape shape) {
  shape.name = name;
  return shape;
}

Shape record_of(std::vector<Shape> elements) { return {.kind = Shape::Kind::tuple, .elements = std::move(elements)}; }

}  // namespace

TableKind kind_of(const lockstep::detail::Definition& definition, TableId id) {
  const lockstep::detail::TableDefinition& table = definition.tables[id];
  const auto has_entries_here = [id](const lockstep::detail::IndexDefinition& index) { return index.entries == id; };
  if (table.has_tasks) return TableKind::tasks;
  if (table.on_timer) return TableKind::timers;
  if (find_outbox(definition, table.name) != nullptr) return TableKind::outbox;
  if (std::any_of(definition.indexes.begin(), definition.indexes.end(), has_entries_here)) return TableKind::index;
  if (table.key_text == nullptr) return TableKind::value;
  return table.value_text == nullptr ? TableKind::set : TableKind::table;
}

std::string_view to_text(TableKind kind) {
  switch (kind) {
    case TableKind::table: return "table";
    case TableKind::set: return "set";
    case TableKind::value: return "value";
    case TableKind::index: return "index";
    case TableKind::timers: return "timers";
    case TableKind::tasks: return "tasks";
    case TableKind::outbox: return "outbox";
    case TableKind::copy: return "copy";
    case TableKind::rewrite: return "rewrite";
    case TableKind::unknown: break;
  }
  return "unknown";
}

// The shapes of the library's rows are those of docs/formats/service.md.
std::vector<TableInfo> catalog_of(const Schema& schema) {
  const lockstep::detail::Definition& definition = schema.definition();
  const Shape text = shape_of<std::string>();
  const Shape number = shape_of<std::uint64_t>();
  const Shape time = shape_of<lockstep::Time>();
  std::vector<TableInfo> catalog;
  for (std::string& name : schema.table_names()) catalog.push_back({std::move(name)});
  const auto describe = [&catalog](TableId id, TableKind kind, Shape key, Shape value) {
    catalog[id] = {catalog[id].name, kind, std::move(key), std::move(value)};
  };
  for (TableId id = 0; id < schema.own_table_count(); ++id) {
    const TableKind kind = kind_of(definition, id);
    Shape value = definition.tables[id].value_shape();
    if (kind == TableKind::tasks) value = time;  // at which the next step is due
    if (kind == TableKind::outbox) value = record_of({named("delivery_key", text), named("request", value)});
    describe(id, kind, definition.tables[id].key_shape(), std::move(value));
  }
  describe(schema.deadlines(), TableKind::set, shape_of<std::tuple<lockstep::Time, std::string, std::string>>(), {});
  describe(schema.sessions(), TableKind::table, number,
           record_of({named("owner", text), named("timeout", time), named("last_used", time), named("sequence", number),
                      named("request_hash", number), named("response", text)}));
  describe(schema.session_timeouts(), TableKind::timers, number, time);
  describe(schema.keys(), TableKind::table, record_of({time, number}),
           record_of({named("owner", text), named("key", text), named("request_hash", number), named("response", text)}));
  describe(schema.key_timer(), TableKind::timers, text, time);
  describe(schema.parked(), TableKind::set, record_of({text, text, time, text}), {});
  describe(schema.failed(), TableKind::table, record_of({number, shape_of<std::int64_t>(), text, shape_of<std::int64_t>(), text}),
           record_of({named("key", text), named("request", text), named("response", text)}));
  describe(schema.failed_timers(), TableKind::table, record_of({text, text}), text);
  describe(schema.stored_schema(), TableKind::set, text, {});
  describe(schema.lost(), TableKind::set, number, {});
  return catalog;
}

const TableInfo* find_table(const std::vector<TableInfo>& catalog, std::string_view name) {
  const auto found = std::find_if(catalog.begin(), catalog.end(), [name](const TableInfo& table) { return table.name == name; });
  return found == catalog.end() ? nullptr : &*found;
}

}  // namespace service
