// core/node/level.h: the feature level, which keeps new commands away from members that do not support them.
//
// A member stops when it reads an unknown command, and members that apply a command by different rules diverge. So each member reports the
// newest level that it supports, and the leader raises the cluster's level once every member supports a higher one
// (cluster/level_monitor.h). Until then nothing that needs the higher level reaches the log, a snapshot or the store, and such requests
// fail with `not capable`.
//
// The feature level is specific to Lockstep. It is separate from etcd's cluster version, which tells clients what they may request.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace node {

enum class Level : std::uint32_t {
  first = 1,              // the first release, whose members report no level
  alarms = 2,             // raise_level, alarm
  secure_members = 3,     // members with https peer URLs, which earlier versions cannot dial
  users = 4,              // users, roles, and the author of each command
  downgrades = 5,         // downgrade, and lowering the cluster version
  response_limit = 6,     // a write that returns or copies too much is refused (state/response_limit.h)
  self_repair = 7,        // members repair themselves (repair/self_repair.h), and WAL segments have anchors
  volumes = 8,            // stores keep large values in volumes, which earlier versions cannot open
  standby = 9,            // the commands of a standby cluster
  planned_restarts = 10,  // voters agree on a restart (restart/planned_restart.h)
};
inline constexpr Level kNewestLevel = Level::planned_restarts;
constexpr std::uint32_t to_number(Level level) { return static_cast<std::uint32_t>(level); }

// Parses a decimal number. The result may be above kNewestLevel if a newer member sent it.
std::optional<Level> parse_level(std::string_view text);

}  // namespace node
