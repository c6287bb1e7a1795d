// An index has three stages, which its table of state records:
//
//   absent    No row. Writes ignore the index, so builds with and without it store the same rows.
//   filling   The row `active`. Writes maintain the index. Every row before the one that `fill` names has its entry.
//   complete  Also the row `complete`. Every row has its entry.
//
// In all stages each entry belongs to a row. The functions here are part of the replicated rules (docs/formats/service.md).
#include "lockstep/index.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>
#include <variant>

#include "core/service/engine/fill.h"
#include "lockstep/migration.h"

namespace lockstep::detail {

namespace {

// The rows of the next step, the duplicates so far, and the first key of the next step.
using FillState = std::tuple<std::uint64_t, std::uint64_t, std::string>;

const std::string& name_of(const Definition& definition, const IndexDefinition& index) { return definition.tables[index.entries].name; }

// A stored row for which the user's function throws is not in the index. Otherwise it could never be erased.
std::optional<std::string> stored_prefix(const IndexDefinition& index, std::string_view value, Outcome* outcome = nullptr) {
  std::optional<std::string> prefix;
  Outcome own = catch_exceptions([&]() -> Outcome {
    prefix = index.prefix_of(value);
    return {};
  });
  if (outcome != nullptr) *outcome = std::move(own);
  return prefix;
}

// Returns false if the running handler must not use the index, and has been interrupted.
bool require_complete(const Definition& definition, const IndexDefinition& index) {
  Rows& rows = *definition.run.rows;
  if (rows.contains(index.state, kFillCompleteRow)) return true;
  const std::string start = "lockstep: the index \"" + name_of(definition, index) + "\" ";
  if (rows.contains(index.state, kIndexActiveRow)) {
    rows.interrupt(Wait{completion_of(name_of(definition, index))});
  } else if (rows.at->version < index.since) {
    rows.interrupt(Error{Code::internal, start + "is new in version " + std::to_string(index.since) +
                                             "; declare the method with since(), or test `at.version` before reading it"});
  } else {
    rows.interrupt(Error{Code::internal, start + "was added without a new version; raise the service's version to " +
                                             std::to_string(rows.at->version + 1) + ", and give that to since()"});
  }
  return false;
}

bool has_entry_with(Rows& rows, const IndexDefinition& index, const std::string& prefix) {
  return KeyRange::with_prefix(prefix).next(rows, index.entries, std::nullopt).has_value();
}

void activate(const Definition& definition, const IndexDefinition& index) {
  Rows& rows = *definition.run.rows;
  if (rows.contains(index.state, kIndexActiveRow)) return;
  rows.put(index.state, kIndexActiveRow, {});
  if (rows.size(index.table) == 0) complete_fill(rows, index.state, name_of(definition, index), {});
  else continue_fill(rows, index.state, encode(FillState(1, 0, {})));
}

void fill_some(const Definition& definition, const IndexDefinition& index, Write& at) {
  Rows& rows = *definition.run.rows;
  FillState state;
  if (!decode(read_row(rows, index.state, kFillProgressRow).value_or(""), state)) return rows.on_undecodable(index.state);
  auto [row_count, duplicates, first] = state;
  const KeyRange rest{first, std::nullopt};
  std::optional<std::string> key = rest.next(rows, index.table, std::nullopt);
  for (std::size_t count = 0, bytes = 0; key && count < row_count && bytes < kFillBytesMax; ++count) {
    const std::string_view value = read_row(rows, index.table, *key).value_or("");
    bytes += value.size() + (definition.run.fills_whole_indexes ? key->size() : 0);
    Outcome outcome;
    const std::optional<std::string> prefix = stored_prefix(index, value, &outcome);
    if (const Error* const error = std::get_if<Error>(&outcome); error != nullptr && definition.run.fills_whole_indexes) {
      const TableDefinition& table = definition.tables[index.table];
      return rows.interrupt(Error{Code::internal, "lockstep: the index \"" + name_of(definition, index) + "\" cannot take the row " +
                                                      table.name + "[" + table.key_text(*key) + "], because " + error->message});
    }
    if (prefix && !rows.contains(index.entries, *prefix + *key)) {
      if (index.is_unique && has_entry_with(rows, index, *prefix)) ++duplicates;
      rows.put(index.entries, *prefix + *key, {});
    }
    key = rest.next(rows, index.table, key);
  }
  if (key) return continue_fill(rows, index.state, encode(FillState(std::min(2 * row_count, kFillRowsMax), duplicates, *key)));
  complete_fill(rows, index.state, name_of(definition, index), {});
  at.log(LogLevel::info, "filled an index", {{"index", name_of(definition, index)}, {"rows", rows.size(index.entries)}});
  if (duplicates == 0) return;
  at.log(LogLevel::warn, "a unique index has duplicates from before it existed; they stay until writes change them",
         {{"index", name_of(definition, index)}, {"duplicates", duplicates}});
}

}  // namespace

bool is_index_in_use(const Definition& definition, const IndexDefinition& index) {
  Rows& rows = *definition.run.rows;
  return rows.at->version < definition.tables[index.entries].dropped_since && rows.contains(index.state, kIndexActiveRow);
}

void update_indexes(const Definition& definition, TableId table, std::string_view key, std::optional<std::string_view> value,
                    Uniqueness uniqueness) {
  Rows& rows = *definition.run.rows;
  for (const std::size_t position : definition.tables[table].indexes) {
    const IndexDefinition& index = definition.indexes[position];
    if (!is_index_in_use(definition, index)) continue;
    const std::optional<std::string_view> stored = read_row(rows, table, key);
    const std::optional<std::string> before = stored ? stored_prefix(index, *stored) : std::nullopt;
    const std::optional<std::string> after = value ? index.prefix_of(*value) : std::nullopt;
    if (before == after) continue;
    if (before) rows.erase(index.entries, *before + std::string(key));
    if (!after) continue;
    if (index.is_unique && uniqueness == Uniqueness::checked && require_complete(definition, index) &&
        has_entry_with(rows, index, *after)) {
      rows.interrupt(Error{Code::already_exists, "another row has the same key in the index \"" + name_of(definition, index) + "\""});
    }
    rows.put(index.entries, *after + std::string(key), {});
  }
}

void RawIndex::add_index(const void* table, IndexDefinition index) {
  const std::string name = definition_.tables[id_].name;
  const std::optional<TableId> found = find_declared_table(definition_, table);
  if (!found) {
    definition_.problem = "declare the index \"" + name + "\" after its table, in the same service";
    return;
  }
  definition_.tables[*found].indexes.push_back(position_);
  index.table = *found;
  index.entries = id_;
  index.state = add_fill_tables(definition_, name, [this](Write& at) { fill_some(definition_, definition_.indexes[position_], at); });
  index.fill = index.state + 1;
  definition_.hooks.push_back({Hook::Origin::index, "index " + name + " since(" + std::to_string(index.since) + ")", index.since,
                               [this](Write& /*at*/) { activate(definition_, definition_.indexes[position_]); }});
  definition_.indexes.push_back(std::move(index));
}

std::optional<std::string> RawIndex::next_entry(const KeyRange& range, const std::optional<std::string>& entry) const {
  Rows& all = rows();
  if (all.is_abandoned) leave_handler();  // the index may lack its changes
  const IndexDefinition& index = definition_.indexes[position_];
  if (entry || (require_complete(definition_, index) && require_migrated(definition_, index))) return range.next(all, id_, entry);
  if (definition_.reads_may_throw) leave_handler();
  return std::nullopt;
}

// A handler may have erased the row since its scan found the entry.
std::string_view RawIndex::row_value(std::string_view key) const {
  static_cast<void>(rows());  // it checks that a handler runs, and that the index is not dropped
  return read_migrated_row(definition_, definition_.indexes[position_].table, key).value_or("");
}

}  // namespace lockstep::detail
