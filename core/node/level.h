// core/node/level.h: the feature level, which keeps new commands away from members that do not support them.
//
// A member stops when it reads an unknown command, and members that apply a command by different rules diverge. So each member reports the
// newest level that it supports, and the leader raises the cluster's level once every member supports a higher one
// (cluster/level_monitor.h). Until then nothing that needs the higher level reaches the log, a snapshot or the store.
//
// A cluster serves only at the *floor* or above. Below it, a member applies committed entries by the rules of their level, and the leader
// raises the level to the floor (cluster/founding.h). So only the code that applies entries knows the levels below the floor.
//
// The feature level is specific to Lockstep. It is separate from etcd's cluster version, which tells clients what they may request.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace node::inline lockstep_internal {

enum class Level : std::uint32_t;  // level_list.h
inline constexpr Level kFirstLevel{1};
// The newest level that this build supports.
Level newest_level();
// The lowest level at which this build serves.
Level floor_level();

constexpr std::uint32_t to_number(Level level) { return static_cast<std::uint32_t>(level); }

// Parses a decimal number. The result may be above kNewestLevel if a newer member sent it.
std::optional<Level> parse_level(std::string_view text);

}  // namespace node
