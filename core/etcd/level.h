// core/etcd/level.h: the feature level, which keeps what is new from members that would not understand it.
//
// A member stops when it meets a command that it does not know, and members that apply a command by different rules have different states.
// So members tell each other the newest level that they understand, and the leader raises the level of the cluster once every member has a
// higher one (cluster/level_monitor.h). Until then nothing that needs a higher level reaches the log, a snapshot or the store: requests
// that do are refused as `not capable`.
//
// The cluster version is etcd's and tells clients what they may ask for. The feature level is ours.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace etcd {

enum class Level : std::uint32_t {
  first = 1,           // of members that do not say a level: the first released version
  alarms = 2,          // raise_level, alarm
  secure_members = 3,  // members with peer URLs of https, which earlier ones cannot dial
  users = 4,           // users, roles, and who wants a command
  downgrades = 5,      // downgrade, and the cluster version that follows it down
  response_limit = 6,  // a write that returns or copies too much is refused (state/response_limit.h)
};
inline constexpr Level kNewestLevel = Level::response_limit;
constexpr std::uint32_t to_number(Level level) { return static_cast<std::uint32_t>(level); }

// A number in decimal digits. It may be above kNewestLevel: a newer member says it.
std::optional<Level> parse_level(std::string_view text);

}  // namespace etcd
