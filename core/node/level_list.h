// core/node/level_list.h: the feature levels that have a meaning today (level.h).
//
// Each release has raised a cluster straight to its newest level, so the releases have written no other levels. docs/formats/etcd-command.md
// says what each has added. Only files that name a level include this list, so that a new level does not recompile most of the tree.
#pragma once

#include <cstdint>

#include "core/node/level.h"

namespace node::inline lockstep_internal {

enum class Level : std::uint32_t {
  first = 1,   // 0.1.0, and any new cluster before its first entry
  alarms = 2,  // a restored etcd backup that has alarms
  users = 4,   // a restored etcd backup that has users or roles
  release_0_2 = 5,
  release_0_3 = 10,
  release_0_4 = 15,
  release_0_5 = 19,
  release_0_6 = 22,
  release_0_7 = 23,
};
inline constexpr Level kFloorLevel = Level::release_0_6;
inline constexpr Level kNewestLevel = Level::release_0_7;
static_assert(Level::first == kFirstLevel);
static_assert(kFloorLevel <= kNewestLevel);

}  // namespace node
