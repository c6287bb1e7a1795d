// core/node/level_list.h: the feature levels, and what each one allows (level.h).
//
// Only files that name a level include this list, so that a new level does not recompile most of the tree.
#pragma once

#include <cstdint>

#include "core/node/level.h"

namespace node::inline lockstep_internal {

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
  lineage = 11,           // the cluster commits a lineage (lineage/lineage.h)
  canonical_bytes = 12,   // services sort the fields of stored messages, and calls have fingerprints (docs/formats/service.md)
  outboxes = 13,          // the result of a service's outbox request
  crashes = 14,           // a service's cluster can skip an entry whose handler has crashed, and disable that handler
  superseded_rows = 15,   // the store of a service keeps several superseded rows of a key
  precise_limits = 16,    // a service counts crashes by request and time, and its growth during a NOSPACE alarm in bytes
  kept_work = 17,         // a service keeps its failed work in a list, and its waiting timers keep their deadlines
  stored_schema = 18,     // a service stores its schema, and has the commands that erase dropped tables and edit rows
  idempotency_keys = 19,  // a call of a service may have an idempotency key
  parked_work = 20,       // a service parks failed work, stores its level, and refuses a call that is too old for its key
  schema_history = 21,    // a service's schema has format 2, and its header names the tasks that its hooks have started
  packs = 22,             // a service's store keeps small rows in packs, which earlier versions cannot open
};
inline constexpr Level kNewestLevel = Level::packs;
static_assert(Level::first == kFirstLevel);

}  // namespace node
