// core/base/key_sorter.h: collects values in any order of keys, and returns them sorted by key.
//
// It is a stable radix sort, from the first byte on. It copies seven bytes of each key at a time, and so rarely touches the keys themselves,
// which are scattered over much memory.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace base::inline lockstep_internal {

class KeySorter {
 public:
  using Take = std::function<void(std::string_view key, std::span<const std::string_view> values)>;

  // Requires: the value has at most 255 bytes.
  void add(std::string_view key, std::string_view value);
  // Calls `take` for each key, with its values in the order in which they were added, and frees them.
  void drain(const Take& take);

 private:
  std::vector<std::string> chunks_;  // of records
  std::size_t count_ = 0;
};

}  // namespace base
