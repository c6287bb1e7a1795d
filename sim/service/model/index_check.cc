#include "sim/service/model/index_check.h"

#include <algorithm>
#include <map>
#include <optional>
#include <variant>

namespace sim::service::inline lockstep_internal {

namespace {

using lockstep::detail::IndexDefinition;
using lockstep::detail::TableId;

std::string check_index(const Definition& definition, const IndexDefinition& index, const Tables& tables, const Changes& changes) {
  const Table no_rows;
  const auto rows_of = [&](TableId table) -> const Table& {
    const auto found = tables.find(definition.tables[table].name);
    return found == tables.end() ? no_rows : found->second;
  };
  const auto is_changed = [&](TableId table) {
    return std::any_of(changes.begin(), changes.end(), [&](const Change& one) { return one.table == definition.tables[table].name; });
  };
  if (!is_changed(index.table) && !is_changed(index.entries) && !is_changed(index.state)) return {};
  const std::string& name = definition.tables[index.entries].name;
  const std::string subject = "the index \"" + name + "\" ";
  const Table& entries = rows_of(index.entries);
  if (rows_of(index.state).empty()) return entries.empty() ? "" : subject + "has entries before its version";

  std::map<std::string, std::string> expected;  // the prefix of each entry
  std::map<std::string, int> row_counts;        // by prefix
  const lockstep::detail::Outcome outcome = lockstep::detail::catch_exceptions([&] {
    for (const auto& [key, value] : rows_of(index.table)) {
      const std::optional<std::string> prefix = index.prefix_of(value);
      if (!prefix) continue;
      expected[*prefix + key] = *prefix;
      ++row_counts[*prefix];
    }
    return lockstep::detail::Outcome();
  });
  if (const auto* const error = std::get_if<lockstep::Error>(&outcome))
    return subject + "has a function that fails (" + error->message + ")";

  for (const auto& entry : entries) {
    if (!expected.contains(entry.first)) return subject + "has an entry without a row (" + row_name(definition, name, entry.first) + ")";
  }
  for (const auto& entry : expected) {
    if (!rows_of(index.state).contains("complete") || entries.contains(entry.first)) continue;
    return subject + "lacks the entry of a row (" + row_name(definition, name, entry.first) + ")";
  }
  // Only the task that fills the index may add duplicates, and a rewrite until it has finished.
  if (!index.is_unique || is_changed(index.fill)) return {};
  for (const lockstep::detail::MigrationDefinition& rewrite : definition.migrations) {
    if (rewrite.is_rewrite && is_changed(rewrite.fill) && !rows_of(rewrite.state).contains("complete")) return {};
  }
  for (const Change& change : changes) {
    const auto added = change.table == name && change.value ? expected.find(change.key) : expected.end();
    if (added == expected.end() || row_counts[added->second] == 1) continue;
    return subject + "is unique, but gets a duplicate (" + row_name(definition, name, change.key) + ")";
  }
  return {};
}

}  // namespace

std::string check_indexes(const Definition& definition, const Tables& tables, const Changes& changes) {
  for (const IndexDefinition& index : definition.indexes) {
    if (std::string wrong = check_index(definition, index, tables, changes); !wrong.empty()) return wrong;
  }
  return {};
}

}  // namespace sim::service
