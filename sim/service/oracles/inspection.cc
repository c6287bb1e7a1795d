#include "sim/service/oracles/inspection.h"

#include <cstdint>
#include <optional>

#include "core/base/varint.h"
#include "core/service/schema.h"
#include "core/service/state/deadlines.h"

namespace sim::service::inline lockstep_internal {

namespace {

std::optional<std::string> take_part(std::string_view& row) {
  const std::optional<std::uint64_t> size = base::take_varint(row);
  if (!size || *size > row.size()) return std::nullopt;
  std::string part(row.substr(0, *size));
  row.remove_prefix(*size);
  return part;
}

}  // namespace

// Rows come in the order of their IDs, and the later row of a key counts.
void StoredTables::on_row(const sqlite::RowView& row) {
  if (row.bucket == ::service::Header::kBucket) header_ = ::service::decode_header(row.value);
  if (row.bucket != sqlite::Bucket::key) return;
  std::string_view rest = row.value;
  const std::optional<std::string> table = take_part(rest);
  const std::optional<std::string> key = take_part(rest);
  has_malformed_row_ = has_malformed_row_ || !table || !key;
  if (has_malformed_row_) return;
  Row stored{*table, *key, std::string(::service::stores_responses(*table) ? std::string_view() : rest)};
  if (!apply_tombstone(stored)) rows_[row.id] = std::move(stored);
}

bool StoredTables::apply_tombstone(const Row& tombstone) {
  if (tombstone.table == "$erased") {
    std::uint64_t id = 0;
    for (std::string_view distances = tombstone.key; !distances.empty();) rows_.erase(id += base::take_varint(distances).value_or(0));
    return true;
  }
  const bool has_deadlines = tombstone.table == "$dropped_timers";
  if (tombstone.table != "$dropped" && !has_deadlines) return false;
  std::erase_if(rows_, [&](const auto& one) {
    const Row& row = one.second;
    return row.table == tombstone.key || (has_deadlines && ::service::scheduled_table({row.table, row.key, {}}) == tombstone.key);
  });
  return true;
}

Tables StoredTables::rows() const {
  Tables tables;
  for (const auto& [id, row] : rows_) tables[row.table][row.key] = row.value;
  return tables;
}

std::string StoredTables::difference(const Definition& definition, const Tables& expected) const {
  constexpr int kRowsOfKeyMax = 5;
  if (has_malformed_row_) return "has a malformed row";
  std::map<std::pair<std::string, std::string>, int> counts;
  for (const auto& [id, row] : rows_) {
    if (++counts[{row.table, row.key}] > kRowsOfKeyMax)
      return "has too many garbage rows for a key (" + row_name(definition, row.table, row.key) + ")";
  }
  const std::string text = difference_text(definition, rows(), expected);
  return text.empty() ? text : "has other rows than the log gives (" + text + ")";
}

void Inspection::on_store_read(base::Status status) {
  const std::string wrong = status ? difference() : "cannot be opened: " + status.error().detail;
  if (!wrong.empty()) findings_.safety(kName, "the store of member " + member_ + " " + wrong, {.member = member_});
  host_.on_ready();
}

std::string Inspection::difference() const {
  const std::optional<Tables> expected = oracle_.rows_at(store_.applied());
  if (!expected) return "has applied entry " + base::to_text(store_.applied()) + ", which was never committed";
  return tables_.difference(oracle_.definition(), *expected);
}

}  // namespace sim::service
