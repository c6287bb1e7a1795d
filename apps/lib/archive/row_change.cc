#include "apps/lib/archive/row_change.h"

#include "core/service/inspect/row_json.h"
#include "core/service/state/row_format.h"

namespace archive::inline lockstep_internal {

std::vector<RowChange> changes_in(const service::LoggedOutcome& outcome) {
  std::vector<RowChange> changes;
  std::string_view rest = outcome.changes;
  while (const std::optional<service::LoggedChange> change = service::take_change(rest)) {
    const std::optional<service::RowParts> row = service::decode_row(change->row);
    if (!row) break;
    changes.push_back({row->table, row->key, change->is_put ? std::optional(row->value) : std::nullopt});
  }
  return changes;
}

std::string change_json(const std::vector<service::TableInfo>& catalog, const RowChange& change, bool with_value) {
  const service::TableInfo unknown;
  const service::TableInfo* const known = service::find_table(catalog, change.table);
  const service::TableInfo& table = known != nullptr ? *known : unknown;
  std::string json = R"({"table":)";
  service::append_string_json(json, change.table);
  service::append_json_member(json, "key", table.key, change.key);
  if (!change.value) json += R"(,"erase":true)";
  else if (with_value) service::append_json_member(json, "value", table.value, *change.value);
  return json + "}";
}

}  // namespace archive
