// storage/mvcc/key_sorter.h: collects versions in any order of keys, and returns them sorted by key.
//
// It is a stable radix sort, from the first byte on. It copies seven bytes of each key at a time, and so rarely touches the keys themselves,
// which are scattered over much memory.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/mvcc/key_history.h"

namespace mvcc {

class KeySorter {
 public:
  using Take = std::function<void(std::string_view key, KeyHistory history)>;

  void add(std::string_view key, const KeyVersion& version);
  // Calls `take` for each key, with its versions in the order in which they were added, and frees them.
  void drain(const Take& take);

 private:
  std::vector<std::string> chunks_;  // of records
  std::size_t count_ = 0;
};

}  // namespace mvcc
