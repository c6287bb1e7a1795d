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

namespace lockstep::detail {

namespace {

constexpr std::string_view kFillRow = "fill";

// The first step reads one row, and each further one twice as many. So the leader learns their cost before the steps are large.
constexpr std::uint64_t kFillRowsMax = 256;
constexpr std::size_t kFillBytesMax = 256U << 10U;

// The rows of the next step, the duplicates so far, and the first key of the next step.
using FillState = std::tuple<std::uint64_t, std::uint64_t, std::string>;

const std::string& name_of(const Definition& definition, const IndexDefinition& index) { return definition.tables[index.entries].name; }

// The conditions of a service begin with a digit. The index's table of state has this name with `.state`.
std::string completion_of(const Definition& definition, const IndexDefinition& index) { return "$" + name_of(definition, index); }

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
  Rows& rows = *definition.rows;
  if (rows.contains(index.state, kIndexCompleteRow)) return true;
  const std::string start = "lockstep: the index \"" + name_of(definition, index) + "\" ";
  if (rows.contains(index.state, kIndexActiveRow)) {
    rows.interrupt(Wait{completion_of(definition, index)});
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

void complete(const Definition& definition, const IndexDefinition& index, Write& at) {
  definition.rows->erase(index.state, kFillRow);
  definition.rows->put(index.state, kIndexCompleteRow, {});
  at.effects->notified.push_back(completion_of(definition, index));
}

void continue_fill(Rows& rows, const IndexDefinition& index, const FillState& state, Time now) {
  rows.put(index.state, kFillRow, encode(state));
  rows.set_timer(index.fill, {}, now);
}

void activate(const Definition& definition, const IndexDefinition& index, Write& at) {
  Rows& rows = *definition.rows;
  if (rows.contains(index.state, kIndexActiveRow)) return;
  rows.put(index.state, kIndexActiveRow, {});
  if (rows.size(index.table) == 0) complete(definition, index, at);
  else continue_fill(rows, index, {1, 0, {}}, at.now);
}

void fill_some(const Definition& definition, const IndexDefinition& index, Write& at) {
  Rows& rows = *definition.rows;
  FillState state;
  if (!decode(read_row(rows, index.state, kFillRow).value_or(""), state)) return rows.on_undecodable(index.state);
  auto [row_count, duplicates, first] = state;
  const KeyRange rest{first, std::nullopt};
  std::optional<std::string> key = rest.next(rows, index.table, std::nullopt);
  for (std::size_t count = 0, bytes = 0; key && count < row_count && bytes < kFillBytesMax; ++count) {
    const std::string_view value = read_row(rows, index.table, *key).value_or("");
    bytes += value.size();
    Outcome outcome;
    const std::optional<std::string> prefix = stored_prefix(index, value, &outcome);
    if (const Error* const error = std::get_if<Error>(&outcome); error != nullptr && definition.fills_whole_indexes) {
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
  if (key) return continue_fill(rows, index, {std::min(2 * row_count, kFillRowsMax), duplicates, *key}, at.now);
  complete(definition, index, at);
  at.log(LogLevel::info, "filled an index", {{"index", name_of(definition, index)}, {"rows", rows.size(index.entries)}});
  if (duplicates == 0) return;
  at.log(LogLevel::warn, "a unique index has duplicates from before it existed; they stay until writes change them",
         {{"index", name_of(definition, index)}, {"duplicates", duplicates}});
}

}  // namespace

void update_indexes(const Definition& definition, TableId table, std::string_view key, std::optional<std::string_view> value) {
  Rows& rows = *definition.rows;
  for (const std::size_t position : definition.tables[table].indexes) {
    const IndexDefinition& index = definition.indexes[position];
    if (rows.at->version >= definition.tables[index.entries].dropped_since) continue;
    if (!rows.contains(index.state, kIndexActiveRow)) continue;
    const std::optional<std::string_view> stored = read_row(rows, table, key);
    const std::optional<std::string> before = stored ? stored_prefix(index, *stored) : std::nullopt;
    const std::optional<std::string> after = value ? index.prefix_of(*value) : std::nullopt;
    if (before == after) continue;
    if (before) rows.erase(index.entries, *before + std::string(key));
    if (!after) continue;
    if (index.is_unique && require_complete(definition, index) && has_entry_with(rows, index, *after)) {
      rows.interrupt(Error{Code::already_exists, "another row has the same key in the index \"" + name_of(definition, index) + "\""});
    }
    rows.put(index.entries, *after + std::string(key), {});
  }
}

void RawIndex::add_index(const void* table, IndexDefinition index) {
  std::vector<TableDefinition>& tables = definition_.tables;
  const std::string name = tables[id_].name;
  const auto found = std::find_if(tables.begin(), tables.end(), [table](const TableDefinition& one) { return one.object == table; });
  if (found == tables.end()) {
    definition_.problem = "declare the index \"" + name + "\" after its table, in the same service";
    return;
  }
  found->indexes.push_back(position_);
  index.table = static_cast<TableId>(found - tables.begin());
  index.entries = id_;
  index.state = tables.size();
  index.fill = index.state + 1;
  const auto fill = [this](Write& at, std::string_view /*key*/) { fill_some(definition_, definition_.indexes[position_], at); };
  tables.push_back({.name = "$" + name + ".state",
                    .key_text = string_text,
                    .value_text = string_text,
                    .is_internal = true,
                    .key_shape = shape_of<std::string>,
                    .value_shape = shape_of<std::string>});
  tables.push_back({.name = "$" + name + ".fill", .on_timer = fill, .has_tasks = true, .is_internal = true});
  definition_.hooks.push_back({"index " + name + " since(" + std::to_string(index.since) + ")", index.since,
                               [this](Write& at) { activate(definition_, definition_.indexes[position_], at); }});
  definition_.indexes.push_back(std::move(index));
}

std::optional<std::string> RawIndex::next_entry(const KeyRange& range, const std::optional<std::string>& entry) const {
  Rows& all = rows();
  if (entry || require_complete(definition_, definition_.indexes[position_])) return range.next(all, id_, entry);
  if (definition_.reads_may_throw) leave_handler();
  return std::nullopt;
}

// A handler may have erased the row since its scan found the entry.
std::string_view RawIndex::row_value(std::string_view key) const {
  return read_row(rows(), definition_.indexes[position_].table, key).value_or("");
}

}  // namespace lockstep::detail
