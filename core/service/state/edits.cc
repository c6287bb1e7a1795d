#include "core/service/state/edits.h"

#include <variant>

#include "core/base/hash.h"
#include "core/base/text.h"
#include "core/service/state/drops.h"
#include "lockstep/migration.h"

namespace service::inline lockstep_internal {

std::string row_digest(TableKind kind, std::optional<std::string_view> value) {
  return value ? to_text(base::hash128(kind == TableKind::tasks ? std::string_view() : *value)) : "";
}

std::string why_not_editable(const StoredSchema& schema, const std::string& table, bool erases) {
  const std::string name = "\"" + base::escaped(table.substr(0, 100)) + "\"";
  const StoredTable* const found = schema.find(table);
  if (is_internal_table(table)) return name + " is an internal table, which only Lockstep changes";
  if (found == nullptr || found->kind == TableKind::unknown || found->is_migration()) return "the schema has no table " + name;
  if (schema.is_dropped(table)) return name + " is dropped";
  if (found->kind == TableKind::index) return name + " is an index; edit its table \"" + found->table + "\", and the index follows";
  return found->has_work() && !erases ? "the rows of " + name + " are pending work, which can only be erased" : "";
}

namespace {

lockstep::detail::Outcome check_edited_row(const StoredSchema& stored, const TableKeys& tables, Transaction& rows,
                                           const lockstep::EditRequest::Row& row, bool is_put) {
  if (const std::string why = why_not_editable(stored, row.table(), !is_put); !why.empty()) {
    return lockstep::Error{lockstep::Code::failed_precondition, "lockstep: " + why};
  }
  if (row_digest(stored.find(row.table())->kind, read_row(rows, *tables.find(row.table()), row.key())) != row.expected_digest()) {
    return lockstep::Error{lockstep::Code::aborted, "lockstep: a row of \"" + row.table() + "\" has changed since it was read"};
  }
  return {};
}

}  // namespace

lockstep::detail::Outcome apply_edit(const Schema& schema, const StoredSchema& stored, const TableKeys& tables, Transaction& rows,
                                     const lockstep::EditRequest& edit) {
  const auto follow = [&schema](TableId table, std::string_view key, std::optional<std::string_view> value) {
    if (table < schema.own_table_count()) follow_edit(schema.definition(), table, key, value);
  };

  rows.expect_raw_values();
  for (const lockstep::EditRequest::Row& row : edit.kept_rows()) {
    lockstep::detail::Outcome checked = check_edited_row(stored, tables, rows, row, false);
    if (std::holds_alternative<lockstep::Error>(checked)) return checked;
  }
  // Erasures come first, so that another row can take their keys in a unique index.
  for (const lockstep::EditRequest::Row& row : edit.rows()) {
    lockstep::detail::Outcome checked = check_edited_row(stored, tables, rows, row, !row.erases());
    if (std::holds_alternative<lockstep::Error>(checked)) return checked;
    if (!row.erases()) continue;
    const TableId table = *tables.find(row.table());
    follow(table, row.key(), std::nullopt);
    if (has_deadlines(stored, row.table())) rows.set_timer(table, row.key(), std::nullopt);
    else rows.erase(table, row.key());
    if (stored.find(row.table())->kind == TableKind::outbox) rows.unpark({{}, row.table(), row.key()});
  }
  for (const lockstep::EditRequest::Row& row : edit.rows()) {
    if (row.erases()) continue;
    const TableId table = *tables.find(row.table());
    follow(table, row.key(), row.value());
    rows.put(table, row.key(), row.value());
  }
  return {};
}

}  // namespace service
