// storage/mvcc/key_sorter.h: collects versions in any order of keys, and returns them sorted by key.
//
// Keys are compared seven bytes at a time, as numbers, and only behind the prefix that a group of them shares. So sorting rarely touches
// the keys themselves, which are scattered over much memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/mvcc/key_history.h"

namespace mvcc {

class KeySorter {
 public:
  void add(std::string_view key, const KeyVersion& version);
  // Calls take(key, version) for all of them, and frees them. The versions of one key keep their order.
  void drain(const std::function<void(std::string_view key, const KeyVersion& version)>& take);

 private:
  struct Item {
    std::uint64_t digits = 0;    // what is being compared
    std::uint64_t position = 0;  // the chunk in the upper half, and the offset in it
  };
  // Items [begin, end), whose keys share `depth` bytes.
  struct Group {
    std::size_t begin = 0;
    std::size_t end = 0;
    std::size_t depth = 0;
  };
  const char* record_of(const Item& item) const;
  std::string_view key_of(const Item& item) const;
  std::vector<Item> sorted() const;
  void sort_group(std::vector<Item>& items, const Group& group, std::vector<Group>& unsorted) const;

  std::vector<std::string> chunks_;  // records: the key's size as a varint, the key, and the version's four numbers as varints
  std::deque<std::uint64_t> positions_;
};

}  // namespace mvcc
