// core/base/key_sorter.h: collects values in any order of keys, and returns them sorted by key.
//
// It builds an index at a member's start, so it must not need much more memory than that index, whose keys are compressed. It therefore
// sorts small batches, and keeps them as compressed runs. Runs repeat each other's keys and prefixes, so it merges them whenever they have
// grown by a quarter.
//
// A batch gets a stable radix sort, from the first byte on. That copies seven bytes of each key at a time, and so rarely touches the keys.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/sorted_run.h"

namespace base::inline lockstep_internal {

class KeySorter {
 public:
  using Take = SortedRun::Take;

  KeySorter() : KeySorter(8U << 20U) {}
  explicit KeySorter(std::size_t batch_bytes) : batch_bytes_(batch_bytes) {}

  // Requires: the value has at most 255 bytes.
  void add(std::string_view key, std::string_view value);
  // Calls `take` for each key, with its values in the order in which they were added, and frees them.
  void drain(const Take& take);

  std::size_t memory_bytes() const;

 private:
  void end_batch();

  std::size_t batch_bytes_;
  std::string batch_;            // the records of the current batch
  std::size_t count_ = 0;        // in the batch
  std::vector<SortedRun> runs_;  // the oldest first
};

}  // namespace base
