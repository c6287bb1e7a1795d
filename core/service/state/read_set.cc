#include "core/service/state/read_set.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/base/assert.h"
#include "core/base/varint.h"

namespace service::inline lockstep_internal {

namespace {

// A wake key begins with the table's ID. The conditions count as the last table that has a successor.
constexpr std::size_t kTableIdBytes = 2;
constexpr TableId kConditionTable = 0xfffe;

}  // namespace

void set_wake_key(std::string& out, TableId table, std::string_view key, const Limits& limits) {
  ASSERT(table <= kConditionTable + 1);
  out = {static_cast<char>(table >> 8U), static_cast<char>(table)};
  out.append(key.substr(0, limits.wake_key_bytes_max));
}

void set_condition_key(std::string& out, std::string_view condition, const Limits& limits) {
  set_wake_key(out, kConditionTable, condition, limits);
}

void ReadSet::add_row(TableId table, std::string_view key) {
  Range row;
  set_wake_key(row.first, table, key, limits_);
  row.end = row.first + '\0';
  add(std::move(row));
}

void ReadSet::add_condition(std::string_view condition) { add_row(kConditionTable, condition); }

void ReadSet::add_range(TableId table, std::string_view first, const std::optional<std::string>& end) {
  if (end && *end <= first) return;
  Range range;
  set_wake_key(range.first, table, first, limits_);
  set_wake_key(range.end, end ? table : table + 1, end.value_or(""), limits_);
  if (end && end->size() > limits_.wake_key_bytes_max) range.end.push_back('\0');  // keys before `end` have its wake key
  add(std::move(range));
}

void ReadSet::add(Range range) {
  // A scan extends its last range, and reads rows in it.
  if (!ranges_.empty() && range.first <= ranges_.back().end && ranges_.back().first <= range.end) {
    Range& last = ranges_.back();
    if (range.first < last.first) last.first = std::move(range.first);
    if (range.end > last.end) last.end = std::move(range.end);
    return;
  }
  ranges_.push_back(std::move(range));
  if (ranges_.size() > 4 * limits_.read_ranges_max) merge();
}

// Joins the ranges that touch each other. If too many remain, it joins all those of each table.
void ReadSet::merge() {
  std::sort(ranges_.begin(), ranges_.end(), [](const Range& a, const Range& b) { return a.first < b.first; });
  for (const bool joins_tables : {false, true}) {
    std::vector<Range> merged;
    for (Range& range : ranges_) {
      Range* const last = merged.empty() ? nullptr : &merged.back();
      const bool is_same_table = last != nullptr && last->first.compare(0, kTableIdBytes, range.first, 0, kTableIdBytes) == 0;
      if (!is_same_table || (!joins_tables && range.first > last->end)) merged.push_back(std::move(range));
      else if (range.end > last->end) last->end = std::move(range.end);
    }
    ranges_ = std::move(merged);
    if (ranges_.size() <= limits_.read_ranges_max) return;
  }
}

std::string ReadSet::encode() {
  if (ranges_.size() > 1) merge();
  std::string encoded;
  for (const Range& range : ranges_) {
    const bool is_single = range.end.size() == range.first.size() + 1 && range.end.back() == '\0' && range.end.starts_with(range.first);
    for (const std::string_view key : {std::string_view(range.first), is_single ? std::string_view() : std::string_view(range.end)}) {
      base::append_varint(encoded, key.size());
      encoded.append(key);
    }
  }
  return encoded;
}

std::vector<node::RangeBounds> ReadSet::decode(std::string_view encoded) {
  const auto take_key = [&encoded] {
    const std::optional<std::uint64_t> size = base::take_varint(encoded);
    ASSERT(size && *size <= encoded.size());
    const std::string_view key = encoded.substr(0, *size);
    encoded.remove_prefix(*size);
    return key;
  };
  std::vector<node::RangeBounds> ranges;
  while (!encoded.empty()) {
    const std::string_view first = take_key();
    ranges.emplace_back(first, take_key());
  }
  return ranges;
}

}  // namespace service
