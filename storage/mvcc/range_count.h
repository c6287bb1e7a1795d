// storage/mvcc/range_count.h: counts the keys of a range at a revision, in slices.
//
// Each page of a list asks for the count of all remaining keys. History never changes, so the store remembers its last counts, and a later
// page subtracts the keys between a remembered start and its own. A whole list therefore costs time linear in its length.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "storage/mvcc/key_range.h"
#include "storage/mvcc/revision.h"

namespace mvcc::inline lockstep_internal {

class Store;

class RecentCounts {
 public:
  struct Count {
    std::string key;
    std::string end;
    Revision revision;
    std::uint64_t value = 0;
  };
  // The count with the same end and revision whose start is nearest, and not above that of `range`. May be null.
  const Count* nearest(const KeyRange& range, Revision at) const;
  void remember(Count count);

 private:
  std::deque<Count> counts_;
};

class RangeCount {
 public:
  // Requires: the range is not single.
  RangeCount(Store& store, const KeyRange& range, Revision at);
  // Returns the count after the last slice. Requires: `at` is readable, and keys_max > 0.
  std::optional<std::uint64_t> run_slice(Store& store, std::uint64_t keys_max);

 private:
  RecentCounts::Count wanted_;
  std::optional<std::uint64_t> remembered_;  // the count of a longer range; if set, the keys before wanted_.key are counted
  std::string next_;
  std::uint64_t counted_ = 0;
};

}  // namespace mvcc
