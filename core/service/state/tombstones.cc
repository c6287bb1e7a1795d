#include "core/service/state/tombstones.h"

#include <optional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/varint.h"
#include "core/service/state/deadlines.h"

namespace service::inline lockstep_internal {

namespace {

// A tombstone has all of its content in its key, because a start does not read large values.
constexpr std::string_view kDroppedTable = "$dropped";
constexpr std::string_view kDroppedTimers = "$dropped_timers";
constexpr std::string_view kErasedRows = "$erased";

}  // namespace

std::string table_tombstone(std::string_view table, bool with_deadlines) {
  return encode_row({with_deadlines ? kDroppedTimers : kDroppedTable, table, {}});
}

std::string rows_tombstone(std::span<const std::uint64_t> ids) {
  std::string distances;
  std::uint64_t last = 0;
  for (const std::uint64_t id : ids) {
    ASSERT(id > last);
    base::append_varint(distances, id - std::exchange(last, id));
  }
  return encode_row({kErasedRows, distances, {}});
}

bool Tombstones::add(std::uint64_t id, const RowParts& row) {
  if (row.table == kErasedRows) {
    std::string_view distances = row.key;
    std::uint64_t dead = 0;
    while (const std::optional<std::uint64_t> distance = base::take_varint(distances)) {
      dead += *distance;
      if (dead < id && !ids_.contains(dead)) ids_.insert(dead);
    }
  } else if (row.table == kDroppedTable || row.table == kDroppedTimers) {
    tables_[std::string(row.key)] = id;
    if (row.table == kDroppedTimers) deadlines_[std::string(row.key)] = id;
  } else {
    return false;
  }
  ids_.insert(id);
  return true;
}

bool Tombstones::covers(std::uint64_t id, const RowParts& row) const {
  const auto is_below_end = [id](const Ends& ends, std::string_view table) {
    const auto end = ends.find(table);
    return end != ends.end() && id < end->second;
  };
  if (is_empty()) return false;
  return ids_.contains(id) || is_below_end(tables_, row.table) || (!deadlines_.empty() && is_below_end(deadlines_, scheduled_table(row)));
}

bool Tombstones::passes(const sqlite::RowView& row) {
  const std::optional<RowParts> parts = row.bucket == sqlite::Bucket::key ? decode_row(row.value) : std::nullopt;
  return !parts || (!covers(row.id, *parts) && !add(row.id, *parts));
}

}  // namespace service
