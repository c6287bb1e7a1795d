#include "core/base/key_sorter.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/base/varint.h"

namespace base::inline lockstep_internal {

namespace {

// A record is: the size of the key (varint), the key, the size of the value (one byte), and the value.
std::string_view key_of_record(const char* record) {
  const std::size_t size = read_varint(record);
  return {record, size};
}

std::string_view value_after(std::string_view key) {
  const char* const size = key.data() + key.size();
  return {size + 1, static_cast<std::uint8_t>(*size)};
}

constexpr std::size_t kDigitCount = 7;

// The first seven bytes, padded with zeros, and then their number; or 8 if more follow. These order like the keys.
std::uint64_t digits_of(std::string_view rest) {
  std::uint64_t digits = 0;
  if (rest.size() > kDigitCount) {
    std::memcpy(&digits, rest.data(), sizeof digits);
    if constexpr (std::endian::native == std::endian::little) digits = std::byteswap(digits);
    return (digits & ~std::uint64_t{0xff}) | (kDigitCount + 1);
  }
  for (std::size_t i = 0; i < kDigitCount; ++i) digits = digits << 8U | (i < rest.size() ? static_cast<std::uint8_t>(rest[i]) : 0U);
  return digits << 8U | rest.size();
}

class RadixSort {
 public:
  struct Item {
    std::uint64_t digits = 0;
    const char* record = nullptr;
  };

  // Requires: `items` is not empty, and has the digits of the keys' beginnings.
  void run(std::span<Item> items, const KeySorter::Take& take) {
    groups_.push_back({items, 0});
    while (!groups_.empty()) {
      const Group group = groups_.back();
      groups_.pop_back();
      const std::uint64_t first = group.items.front().digits;
      std::uint64_t differing = 0;
      for (const Item& item : group.items) differing |= item.digits ^ first;
      if (differing != 0) {
        group.items.size() <= kInsertionSortMax ? split_small(group) : split(group, differing);
      } else if (group.items.size() > 1 && (first & 0xffU) > kDigitCount) {
        advance(group);
      } else {
        values_.clear();
        for (const Item& item : group.items) values_.push_back(value_after(key_of_record(item.record)));
        take(key_of_record(group.items.front().record), values_);
      }
    }
  }

 private:
  static constexpr std::size_t kInsertionSortMax = 32;

  // Its keys share `depth` bytes, and the digits follow those.
  struct Group {
    std::span<Item> items;
    std::size_t depth = 0;
  };

  // Moves on to the next digits.
  void advance(const Group& group) {
    constexpr std::size_t kPrefetchDistance = 16;
    const std::size_t depth = group.depth + kDigitCount;
    for (std::size_t i = 0; i < group.items.size(); ++i) {
      if (i + kPrefetchDistance < group.items.size()) {
        __builtin_prefetch(group.items[i + kPrefetchDistance].record);
        __builtin_prefetch(group.items[i + kPrefetchDistance].record + depth);
      }
      group.items[i].digits = digits_of(key_of_record(group.items[i].record).substr(depth));
    }
    groups_.push_back({group.items, depth});
  }

  // Splits the group by the first byte in which the digits differ.
  void split(const Group& group, std::uint64_t differing) {
    const auto shift = static_cast<unsigned>(63 - std::countl_zero(differing)) / 8 * 8;
    std::array<std::size_t, 256> places{};
    for (const Item& item : group.items) ++places[item.digits >> shift & 0xffU];
    std::size_t begin = group.items.size();
    for (auto place = places.rbegin(); place != places.rend(); ++place) {
      begin -= *place;
      if (*place > 0) groups_.push_back({group.items.subspan(begin, *place), group.depth});
      *place = begin;
    }
    copy_.assign(group.items.begin(), group.items.end());
    for (const Item& item : copy_) group.items[places[item.digits >> shift & 0xffU]++] = item;
  }

  // Sorts a small group by all its digits, and splits it where they differ.
  void split_small(const Group& group) {
    const std::span<Item> items = group.items;
    for (std::size_t i = 1; i < items.size(); ++i) {
      const Item item = items[i];
      std::size_t place = i;
      for (; place > 0 && items[place - 1].digits > item.digits; --place) items[place] = items[place - 1];
      items[place] = item;
    }
    for (std::size_t end = items.size(), begin = end; end > 0; end = begin) {
      while (begin > 0 && items[begin - 1].digits == items[end - 1].digits) --begin;
      groups_.push_back({items.subspan(begin, end - begin), group.depth});
    }
  }

  std::vector<Group> groups_;  // that remain, the one with the lowest keys last
  std::vector<Item> copy_;
  std::vector<std::string_view> values_;  // the values of one key
};

}  // namespace

void KeySorter::add(std::string_view key, std::string_view value) {
  ASSERT(value.size() <= UINT8_MAX);
  append_varint(batch_, key.size());
  batch_.append(key).push_back(static_cast<char>(value.size()));
  batch_.append(value);
  ++count_;
  if (batch_.size() + 2 * count_ * sizeof(RadixSort::Item) < batch_bytes_) return;

  end_batch();
  const std::size_t merged_bytes = runs_.front().size();
  if (memory_bytes() - merged_bytes < std::max(merged_bytes / 4, 2 * batch_bytes_)) return;
  SortedRun merged;
  SortedRun::merge(std::exchange(runs_, {}), std::bind_front(&SortedRun::append, &merged));
  runs_.push_back(std::move(merged));
}

std::size_t KeySorter::memory_bytes() const {
  std::size_t bytes = batch_.size();
  for (const SortedRun& run : runs_) bytes += run.size();
  return bytes;
}

void KeySorter::end_batch() {
  std::vector<RadixSort::Item> items;
  items.reserve(std::exchange(count_, 0));
  for (const char* record = batch_.data(); record != batch_.data() + batch_.size();) {
    const std::string_view key = key_of_record(record);
    items.push_back({digits_of(key), record});
    const std::string_view value = value_after(key);
    record = value.data() + value.size();
  }
  if (!items.empty()) RadixSort().run(items, std::bind_front(&SortedRun::append, &runs_.emplace_back()));
  batch_.clear();
}

void KeySorter::drain(const Take& take) {
  end_batch();
  batch_.shrink_to_fit();
  SortedRun::merge(std::exchange(runs_, {}), take);
}

}  // namespace base
