// core/service/state/growth.h: decides what may still be written when a member is near the limit of its disk, quota or key memory.
//
// A service deletes much data with a task, and that needs some space first. So there is a *reserve* beyond the limit (node::Room):
//
//   growth     of what                                                        enough room   in the reserve   no room
//   none       whatever adds no bytes, or only the key of a new task          allowed       allowed          allowed
//   reserve    timers, tasks, results, retries, edits and stored responses    allowed       allowed          refused or parked
//   rows       any other write                                                allowed       refused          refused
//
// The leader decides by its own room. It refuses a call when it evaluates that, and counts its pending rows. It marks a tick or a result
// when it proposes that. Under the NOSPACE alarm, a call gets at most the reserve.
//
// That measures the data. The *disk* is different, because there a row that replaces another takes new space until the store has closed the
// gap. So the leader also compares each outcome that a handler has made with what the disks can take (sqlite::DiskRoom), and replaces one
// that does not fit by a refusal.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/node/request/room.h"
#include "core/service/command.h"
#include "core/service/schema.h"
#include "core/service/state/draft.h"

namespace service::inline lockstep_internal {

// A transaction counts as the start of a task only within these limits.
inline constexpr std::size_t kTaskStartBytesMax = 4096;
inline constexpr std::size_t kTasksWhenFullMax = 1024;  // in that table

enum class Growth : std::uint8_t { none, reserve, rows };

constexpr bool allows(node::Room room, Growth growth) {
  return growth == Growth::none || room == node::Room::enough || (room == node::Room::reserve && growth == Growth::reserve);
}

using RoomKind = std::uint64_t sqlite::DiskRoom::*;

// The disks of the leader and of a quorum.
class DiskGate {
 public:
  virtual sqlite::DiskRoom room() const = 0;
  virtual void on_admitted(std::size_t bytes) = 0;

 protected:
  ~DiskGate() = default;
};

// These three measure the open transaction, and fail only on a disk error.
// What it adds to the service's tables. The start of a task may use the reserve for a few other rows.
base::Result<Growth> measure_growth(const Schema& schema, Draft& tables);
// It adds an idempotency key, or a session's response that is much larger than what it frees.
base::Result<bool> has_costly_response(const Schema& schema, Draft& tables);
// The part of the disks' room that it may use. A tick that writes only a few small rows counts as cleanup, because a purge notes its
// progress also while it finds nothing to erase. So does a version that adds little, because it may bring that purge, or a drop.
base::Result<RoomKind> usable_room(const Schema& schema, Draft& tables, CommandKind kind);

}  // namespace service
