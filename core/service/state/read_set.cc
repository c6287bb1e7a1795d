#include "core/service/state/read_set.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "core/base/assert.h"
#include "core/base/varint.h"
#include "lockstep/scan.h"

namespace service::inline lockstep_internal {

namespace {

// A wake key begins with the table's ID. The conditions count as the last table that has a successor.
constexpr std::size_t kTableIdBytes = 2;
constexpr TableId kConditionTable = 0xfffe;

}  // namespace

void set_wake_key(std::string& out, TableId table, std::string_view key) {
  ASSERT(table <= kConditionTable + 1);
  out = {static_cast<char>(table >> 8U), static_cast<char>(table)};
  out.append(key);
}

void set_condition_key(std::string& out, std::string_view condition) { set_wake_key(out, kConditionTable, condition); }

void ReadSet::add_row(TableId table, std::string_view key) {
  Range row;
  set_wake_key(row.first, table, key);
  row.end = row.first + '\0';
  add(std::move(row));
}

void ReadSet::add_condition(std::string_view condition) { add_row(kConditionTable, condition); }

void ReadSet::add_range(TableId table, std::string_view first, const std::optional<std::string>& end) {
  if (end && *end <= first) return;
  Range range;
  set_wake_key(range.first, table, first);
  set_wake_key(range.end, end ? table : table + 1, end ? std::string_view(*end) : "");
  add(std::move(range));
}

std::uint64_t ReadSet::weight_of(const Range& range) const {
  return 1 + (range.first.size() + range.end.size()) / (2 * (kTableIdBytes + limits_.wake_key_bytes_max + 1));
}

void ReadSet::add(Range range) {
  // A scan extends its last range, and reads rows in it.
  if (!ranges_.empty() && range.first <= ranges_.back().end && ranges_.back().first <= range.end) {
    Range& last = ranges_.back();
    if (range.first < last.first) last.first = std::move(range.first);
    if (range.end > last.end) last.end = std::move(range.end);
    return;
  }
  weight_ += weight_of(range);
  ranges_.push_back(std::move(range));
  if (weight_ > 4 * limits_.read_ranges_max) merge();
}

// Joins the ranges that touch each other, or all those of each table. Requires: they are sorted.
void ReadSet::join(bool joins_tables) {
  std::vector<Range> joined;
  for (Range& range : ranges_) {
    Range* const last = joined.empty() ? nullptr : &joined.back();
    const bool is_same_table = last != nullptr && last->first.compare(0, kTableIdBytes, range.first, 0, kTableIdBytes) == 0;
    if (!is_same_table || (!joins_tables && range.first > last->end)) joined.push_back(std::move(range));
    else if (range.end > last->end) last->end = std::move(range.end);
  }
  ranges_ = std::move(joined);
}

void ReadSet::merge() {
  if (ranges_.size() > 1) {
    std::ranges::sort(ranges_, {}, &Range::first);
    join(false);
  }
  weight_ = 0;
  for (const Range& range : ranges_) weight_ += weight_of(range);
  if (weight_ > limits_.read_ranges_max) make_coarse();
}

void ReadSet::make_coarse() {
  const std::size_t size_max = kTableIdBytes + limits_.wake_key_bytes_max;
  join(true);
  for (Range& range : ranges_) {
    if (range.first.size() > size_max) range.first = range.first.substr(0, size_max);
    // No table has an ID of only 0xff bytes, so the prefix has an end.
    if (range.end.size() > size_max + 1) range.end = *lockstep::detail::KeyRange::with_prefix(range.end.substr(0, size_max)).end;
  }
  weight_ = ranges_.size();
}

std::string ReadSet::coarsen(std::string_view encoded, const Limits& limits) {
  ReadSet set(limits);
  for (const auto& [first, end] : decode(encoded))
    set.ranges_.push_back({std::string(first), end.empty() ? std::string(first) + '\0' : std::string(end)});
  set.make_coarse();
  return set.encode();
}

std::string ReadSet::encode() {
  merge();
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
