// core/base/sorted_run.h: keys in ascending order with their values, prefix-compressed. It is written once, and read once by a merge.
//
// An entry is: the bytes shared with the previous key, the size of the rest and that of the values as varints, the rest of the key, and
// each value after its size (one byte).
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace base::inline lockstep_internal {

class SortedRun {
 public:
  using Take = std::function<void(std::string_view key, std::span<const std::string_view> values)>;

  // Requires: the key is above the previous one, and each value has at most 255 bytes.
  void append(std::string_view key, std::span<const std::string_view> values);
  std::size_t size() const { return size_; }

  // Calls `take` for each key, with the values of earlier runs first. It frees the runs while it reads them.
  static void merge(std::vector<SortedRun> runs, const Take& take);

 private:
  bool read_key();
  void read_values(std::string& into);

  std::list<std::string> chunks_;  // no entry spans two
  std::size_t size_ = 0;           // in bytes
  std::string key_;                // that was written or read last
  std::size_t offset_ = 0;         // the reader's offset in the first chunk
  std::size_t value_bytes_ = 0;    // the value's size in the entry that is being read
};

}  // namespace base
