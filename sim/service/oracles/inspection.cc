#include "sim/service/oracles/inspection.h"

#include <cstdint>
#include <optional>

#include "core/base/varint.h"
#include "core/service/schema.h"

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
  rows_[*table][*key] = ::service::stores_responses(*table) ? std::string_view() : rest;
  ++row_counts_[{*table, *key}];
}

std::string StoredTables::difference(const Definition& definition, const Tables& expected) const {
  constexpr int kRowsOfKeyMax = 5;
  if (has_malformed_row_) return "has a malformed row";
  for (const auto& [name, count] : row_counts_) {
    if (count > kRowsOfKeyMax) return "has too many garbage rows for a key (" + row_name(definition, name.first, name.second) + ")";
  }
  const std::string rows = difference_text(definition, rows_, expected);
  return rows.empty() ? rows : "has other rows than the log gives (" + rows + ")";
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
