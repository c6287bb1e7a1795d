#include "sim/service/inspection.h"

#include <cstdint>
#include <optional>

#include "core/base/varint.h"

namespace sim::service {

namespace {

std::optional<std::string> take_part(std::string_view& row) {
  const std::optional<std::uint64_t> size = base::take_varint(row);
  if (!size || *size > row.size()) return std::nullopt;
  std::string part(row.substr(0, *size));
  row.remove_prefix(*size);
  return part;
}

std::string row_name(const std::pair<std::string, std::string>& name) {
  std::string key;
  for (const char byte : name.second) {
    for (const unsigned shift : {4U, 0U}) key.push_back("0123456789abcdef"[(static_cast<std::uint8_t>(byte) >> shift) & 15U]);
  }
  return "(table \"" + name.first + "\", key 0x" + key + ")";
}

}  // namespace

// Rows come in the order of their IDs, and the later row of a key counts.
void Inspection::on_row(const sqlite::RowView& row) {
  if (row.bucket != sqlite::Bucket::key) return;
  std::string_view rest = row.value;
  const std::optional<std::string> table = take_part(rest);
  const std::optional<std::string> key = take_part(rest);
  has_malformed_row_ = has_malformed_row_ || !table || !key;
  if (has_malformed_row_) return;
  rows_.values[{*table, *key}] = *table == "$sessions" ? std::string_view() : rest;
  ++row_counts_[{*table, *key}];
}

void Inspection::on_store_read(base::Status status) {
  const std::string wrong = status ? difference() : "cannot be opened: " + status.error().detail;
  if (!wrong.empty()) findings_.safety(kName, "the store of member " + member_ + " " + wrong, {.member = member_});
  host_.on_ready();
}

std::string Inspection::difference() const {
  const std::optional<Rows> expected = oracle_.rows_at(store_.applied());
  if (!expected) return "has applied entry " + base::to_text(store_.applied()) + ", which was never committed";
  if (has_malformed_row_) return "has a malformed row";
  for (const auto& [name, count] : row_counts_) {
    if (!expected->values.contains(name)) return "has a row that the model does not have " + row_name(name);
    if (count > 2) return "has more than one garbage row for a key " + row_name(name);
  }
  for (const auto& [name, value] : expected->values) {
    const auto found = rows_.values.find(name);
    if (found == rows_.values.end()) return "lacks a row of the model " + row_name(name);
    if (found->second != value) return "has a row that differs from the model's " + row_name(name);
  }
  return {};
}

}  // namespace sim::service
