// core/etcd/state/key_ranges.h: the set of keys that a user may read or write, as a union of ranges. Adjacent ranges are merged
// (behaviour reference §6.3).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/etcd/state/leases.h"

namespace etcd::inline lockstep_internal {

class KeyRanges {
 public:
  // `end` has the format of a request's range_end (storage/mvcc/key_range.h). Requires: calls are in ascending order of `key`.
  void add(std::string_view key, std::string_view end);

  // Whether the set contains this key, or this whole range.
  bool covers(std::string_view key, std::string_view end) const;
  // Takes time proportional to the number of ranges, not of keys.
  bool covers(const LeaseKeys& keys) const;

 private:
  struct Range {
    std::string begin;
    std::optional<std::string> end;  // nullopt: unbounded
  };
  // The range that contains the key, or null.
  const Range* find(std::string_view key) const;

  std::vector<Range> ranges_;  // ascending; between two of them there is a gap
};

}  // namespace etcd
