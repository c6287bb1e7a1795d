#include "storage/mvcc/key_sorter.h"

#include <algorithm>
#include <tuple>

#include "core/base/varint.h"
#include "storage/mvcc/key_block.h"

namespace mvcc {

namespace {

constexpr std::size_t kDigitCount = 7;
constexpr unsigned kChunkShift = 32;
constexpr int kPrefetchDistance = 8;

// The first seven bytes, padded with zeros, and then their number; or 8 if more follow. These order like the keys.
std::uint64_t digits_of(std::string_view rest) {
  std::uint64_t digits = 0;
  for (std::size_t i = 0; i < kDigitCount; ++i) digits = digits << 8U | (i < rest.size() ? static_cast<std::uint8_t>(rest[i]) : 0U);
  return digits << 8U | std::min(rest.size(), kDigitCount + 1);
}

}  // namespace

void KeySorter::add(std::string_view key, const KeyVersion& version) {
  constexpr std::size_t kChunkBytesMax = 64U << 20U;
  const std::size_t size_max = key.size() + 5 * base::kVarintBytesMax;
  if (chunks_.empty() || chunks_.back().capacity() - chunks_.back().size() < size_max) {
    const std::size_t doubled = chunks_.empty() ? 4096 : std::min(2 * chunks_.back().capacity(), kChunkBytesMax);
    chunks_.emplace_back().reserve(std::max(size_max, doubled));
  }
  std::string& chunk = chunks_.back();
  positions_.push_back(std::uint64_t{chunks_.size() - 1} << kChunkShift | chunk.size());
  base::append_varint(chunk, key.size());
  chunk.append(key);
  for (const std::uint64_t number : {version.modified.value(), version.created.value(), version.version, version.row.value()}) {
    base::append_varint(chunk, number);
  }
}

const char* KeySorter::record_of(const Item& item) const {
  return chunks_[item.position >> kChunkShift].data() + static_cast<std::uint32_t>(item.position);
}

std::string_view KeySorter::key_of(const Item& item) const {
  const char* at = record_of(item);
  const std::size_t size = base::read_varint(at);
  return {at, size};
}

void KeySorter::sort_group(std::vector<Item>& items, const Group& group, std::vector<Group>& unsorted) const {
  const auto begin = items.begin() + static_cast<std::ptrdiff_t>(group.begin);
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(group.end);
  std::string_view common = key_of(*begin).substr(group.depth);
  for (auto item = begin + 1; item != end && !common.empty(); ++item) {
    common = common.substr(0, common_prefix_size(common, key_of(*item).substr(group.depth)));
  }
  const std::size_t depth = group.depth + common.size();
  for (auto item = begin; item != end; ++item) {
    if (end - item > kPrefetchDistance) __builtin_prefetch(record_of(item[kPrefetchDistance]) + depth);
    item->digits = digits_of(key_of(*item).substr(depth));
  }
  std::sort(begin, end, [](const Item& a, const Item& b) { return std::tie(a.digits, a.position) < std::tie(b.digits, b.position); });
  for (std::size_t first = group.begin, next = first; first < group.end; first = next) {
    while (next < group.end && items[next].digits == items[first].digits) ++next;
    if (next - first > 1 && (items[first].digits & 0xffU) > kDigitCount) unsorted.push_back({first, next, depth + kDigitCount});
  }
}

std::vector<KeySorter::Item> KeySorter::sorted() const {
  std::vector<Item> items;
  items.reserve(positions_.size());
  for (const std::uint64_t position : positions_) items.push_back({0, position});
  std::vector<Group> unsorted;
  if (!items.empty()) unsorted.push_back({0, items.size(), 0});
  while (!unsorted.empty()) {
    const Group group = unsorted.back();
    unsorted.pop_back();
    sort_group(items, group, unsorted);
  }
  return items;
}

void KeySorter::drain(const std::function<void(std::string_view key, const KeyVersion& version)>& take) {
  const std::vector<Item> items = sorted();
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (i + kPrefetchDistance < items.size()) __builtin_prefetch(record_of(items[i + kPrefetchDistance]));
    const std::string_view key = key_of(items[i]);
    const char* at = key.data() + key.size();
    KeyVersion version;
    version.modified = Revision(base::read_varint(at));
    version.created = Revision(base::read_varint(at));
    version.version = base::read_varint(at);
    version.row = RowId(base::read_varint(at));
    take(key, version);
  }
  *this = KeySorter();
}

}  // namespace mvcc
