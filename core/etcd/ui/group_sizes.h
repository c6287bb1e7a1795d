// core/etcd/ui/group_sizes.h: counts the keys and bytes of each key prefix group (tracing/key_groups.h) in bounded memory.
//
// The caller adds keys in sorted order, so a group is complete as soon as a key of another group arrives. Only the groups with the most
// keys and the groups with the most bytes are kept.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/etcd/tracing/key_groups.h"

namespace etcd::inline lockstep_internal {

class GroupSizes {
 public:
  static constexpr std::size_t kGroupsMax = 100;  // per level: this many by key count, and this many by bytes

  struct Size {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
  };
  struct Group {
    std::string name;
    Size size;
  };

  // `key` must sort after all keys added before.
  void add(std::string_view key, std::uint64_t bytes);
  // Call after the last key. Returns the groups of each level.
  const std::array<std::vector<Group>, kGroupLevels>& finish();
  const Size& total() const { return total_; }

 private:
  void close(std::size_t level);

  Size total_;
  std::array<Group, kGroupLevels> open_;  // an empty name means that no group is open
  std::array<std::vector<Group>, kGroupLevels> closed_;
};

}  // namespace etcd
