// core/etcd/tracing/key_groups.h: derives a key's groups, which are its prefixes up to each separator.
//
//   /registry/pods/default/a   /registry/   /registry/pods/   /registry/pods/default/
//   user:17:name               user:        user:17:
//   greeting                   none
//
// The separator is the first `/`, `:` or `.` after the first byte. In a key that starts with `/` it is always `/`.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace etcd::inline lockstep_internal {

inline constexpr std::size_t kGroupLevels = 3;
inline constexpr std::size_t kGroupBytesMax = 200;  // longer names make no group

using GroupNames = std::array<std::string_view, kGroupLevels>;  // views into the key; unused levels are empty
GroupNames groups_of(std::string_view key);

// The end of the range of all keys with this prefix, in the format of mvcc::KeyRange.
std::string end_of_group(std::string_view name);

}  // namespace etcd
