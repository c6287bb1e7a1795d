#include "sim/service/model/rows.h"

#include <cstddef>
#include <set>
#include <utility>

#include "lockstep/text.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr std::size_t kRowsShownMax = 6;

// The text is empty for a row of a Set.
std::string row_value(const Definition& definition, const std::string& name, const std::string& value) {
  const lockstep::detail::TableDefinition* const table = find_table(definition, name);
  if (table == nullptr) return lockstep::detail::string_text(value);
  return table->value_text != nullptr ? table->value_text(value) : std::string();
}

std::string shortened_list(const std::vector<std::string>& items, const std::string& separator) {
  std::string out;
  for (std::size_t i = 0; i < items.size() && i < kRowsShownMax; ++i) out += (i == 0 ? "" : separator) + items[i];
  return items.size() > kRowsShownMax ? out + separator + "and " + std::to_string(items.size() - kRowsShownMax) + " more" : out;
}

}  // namespace

std::optional<std::string> find_row(const Tables& tables, const std::string& table, const std::string& key) {
  const auto rows = tables.find(table);
  if (rows == tables.end()) return std::nullopt;
  const auto row = rows->second.find(key);
  return row == rows->second.end() ? std::nullopt : std::optional(row->second);
}

void apply_changes(const Changes& changes, Tables& tables) {
  for (const Change& change : changes) {
    if (change.value) tables[change.table][change.key] = *change.value;
    else tables[change.table].erase(change.key);
  }
}

const lockstep::detail::TableDefinition* find_table(const Definition& definition, const std::string& name) {
  for (const lockstep::detail::TableDefinition& table : definition.tables) {
    if (table.name == name) return &table;
  }
  return nullptr;
}

std::string row_name(const Definition& definition, const std::string& table, const std::string& key) {
  const lockstep::detail::TableDefinition* const known = find_table(definition, table);
  if (known != nullptr && known->key_text == nullptr) return table;
  return table + "[" + (known != nullptr ? known->key_text(key) : lockstep::detail::string_text(key)) + "]";
}

std::string changes_text(const Definition& definition, const Changes& changes) {
  std::vector<std::string> items;
  for (const Change& change : changes) {
    std::string& item = items.emplace_back(row_name(definition, change.table, change.key));
    const std::string value = change.value ? row_value(definition, change.table, *change.value) : std::string();
    item += !change.value ? " erased" : value.empty() ? " inserted" : " = " + value;
  }
  return changes.empty() ? "no changes" : shortened_list(items, ", ");
}

std::string difference_text(const Definition& definition, const Tables& found, const Tables& expected) {
  std::set<std::pair<std::string, std::string>> names;
  for (const Tables* const tables : {&found, &expected}) {
    for (const auto& [table, rows] : *tables) {
      for (const auto& row : rows) names.emplace(table, row.first);
    }
  }
  std::vector<std::string> items;
  for (const auto& [table, key] : names) {
    const std::optional<std::string> is = find_row(found, table, key);
    const std::optional<std::string> should = find_row(expected, table, key);
    if (is == should) continue;
    std::string& item = items.emplace_back(row_name(definition, table, key));
    const std::string is_text = is ? row_value(definition, table, *is) : "missing";
    const std::string should_text = should ? row_value(definition, table, *should) : "missing";
    item += " is " + (is_text.empty() ? "present" : is_text) + " instead of " + (should_text.empty() ? "present" : should_text);
  }
  return shortened_list(items, "; ");
}

}  // namespace sim::service
