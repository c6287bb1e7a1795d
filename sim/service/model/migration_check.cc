#include "sim/service/model/migration_check.h"

#include <optional>
#include <string_view>
#include <tuple>

#include "lockstep/encoding.h"
#include "lockstep/migration.h"

namespace sim::service::inline lockstep_internal {

namespace {

using lockstep::detail::EncodedRows;

bool has_effect(const Definition& definition, const MigrationDefinition& migration, std::uint32_t version) {
  return migration.since <= version && version < end_version(definition, migration);
}

const Table& rows_of(const Definition& definition, const Tables& tables, lockstep::detail::TableId table) {
  static const Table kNoRows;
  const auto found = tables.find(definition.tables[table].name);
  return found == tables.end() ? kNoRows : found->second;
}

bool is_visited(const Table& state, const std::string& key) {
  if (state.contains("complete")) return true;
  std::tuple<std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t, std::uint64_t, std::string> progress;
  return state.contains("fill") && lockstep::detail::decode(state.at("fill"), progress) && key < std::get<std::string>(progress);
}

// A function that fails is reported when the fill reaches that row.
EncodedRows converted(const MigrationDefinition& migration, const std::string& key, const std::string& value) {
  EncodedRows rows;
  static_cast<void>(convert_row(migration, migration.declared.fallback_count, key, value, lockstep::detail::FieldOrder::by_number, rows));
  return rows;
}

std::string check_copies(const Definition& definition, const Tables& tables, std::uint32_t version) {
  Tables found;
  Tables expected;
  for (const MigrationDefinition& copy : definition.migrations) {
    if (copy.is_rewrite || version >= end_version(definition, copy)) continue;
    const std::string& target = definition.tables[copy.target].name;
    found[target] = rows_of(definition, tables, copy.target);
    for (const auto& [key, value] : rows_of(definition, tables, copy.source)) {
      if (!is_visited(rows_of(definition, tables, copy.state), key)) continue;
      for (const auto& row : converted(copy, key, value)) {
        if (!expected[target].insert(row).second)
          return "a copy has given two rows one key (" + row_name(definition, target, row.first) + ")";
      }
    }
  }
  const std::string difference = difference_text(definition, found, expected);
  return difference.empty() ? "" : "the target of a copy differs from its converted source (" + difference + ")";
}

}  // namespace

bool is_unfinished(const Definition& definition, const MigrationDefinition& migration, const Tables& tables, std::uint32_t version) {
  return has_effect(definition, migration, version) && !rows_of(definition, tables, migration.state).contains("complete");
}

bool is_abandoned(const Definition& definition, const MigrationDefinition& migration) {
  return definition.tables[migration.target].dropped_since == migration.since + 1 &&
         definition.tables[migration.source].dropped_since > migration.since + 1;
}

const MigrationDefinition* migration_of_task(const Definition& definition, const std::string& table) {
  for (const MigrationDefinition& migration : definition.migrations) {
    if (definition.tables[migration.fill].name == table) return &migration;
  }
  return nullptr;
}

Tables rewritten_tables(const Definition& definition, const Tables& tables, std::uint32_t version) {
  Tables rewritten;
  for (const MigrationDefinition& rewrite : definition.migrations) {
    if (!rewrite.is_rewrite || !is_unfinished(definition, rewrite, tables, version)) continue;
    const Table& state = rows_of(definition, tables, rewrite.state);
    Table& rows = rewritten[definition.tables[rewrite.source].name] = rows_of(definition, tables, rewrite.source);
    for (auto& [key, value] : rows) {
      if (is_visited(state, key) || state.contains("row " + key)) continue;
      const EncodedRows own = converted(rewrite, key, value);
      value = own.empty() ? "" : own.front().second;
    }
  }
  return rewritten;
}

std::string check_migrations(lockstep::Service& service, Tables& tables, const Moment& moment, const Tables& rewritten) {
  const Definition& definition = lockstep::detail::definition_of(service);
  Tables seen;
  for (const MigrationDefinition& rewrite : definition.migrations) {
    const std::string& name = definition.tables[rewrite.source].name;
    if (!rewrite.is_rewrite || !rewritten.contains(name)) continue;
    if (const Table& state = rows_of(definition, tables, rewrite.state); state.contains("complete") && state.size() > 1)
      return "the rewrite \"" + rewrite.name + "\" has left rows of its own behind";

    const Table stored = rows_of(definition, tables, rewrite.source);
    Table& rows = seen[name];
    for (const auto& row : stored) {
      const Execution read = execute_reader(service, tables, moment, [&](const lockstep::Read& /*at*/) {
        rows[row.first] = read_migrated_row(definition, rewrite.source, row.first).value_or("");
      });
      if (read.answer.code != 0) rows[row.first] = find_row(rewritten, name, row.first).value_or("");
    }
  }
  const std::string difference = difference_text(definition, seen, rewritten);
  return difference.empty() ? check_copies(definition, tables, moment.version)
                            : "handlers do not see each row of a rewrite converted exactly once (" + difference + ")";
}

}  // namespace sim::service
