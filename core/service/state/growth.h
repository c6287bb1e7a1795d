// core/service/state/growth.h: decides what may still be written when a member is near the limit of its disk, quota or key memory.
//
// A service deletes much data with a task, and that needs some space first. So there is a *reserve* beyond the limit (node::Room):
//
//   growth     of what                                                        enough room   in the reserve   no room
//   none       whatever adds no bytes, or only the key of a new task          allowed       allowed          allowed
//   reserve    timers, tasks, results, retries, edits and stored responses    allowed       allowed          refused or parked
//   rows       any other write                                                allowed       refused          refused
//
// The member that proposes a command asks allows(). It refuses a call itself, and marks a tick or a result. So the outcome of an entry
// depends only on that mark, the NOSPACE alarm and the sizes of rows, which are the same on all members.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/node/request/room.h"
#include "core/service/schema.h"
#include "core/service/state/tables.h"

namespace service::inline lockstep_internal {

// A transaction counts as the start of a task only within these limits.
inline constexpr std::size_t kTaskStartBytesMax = 4096;
inline constexpr std::size_t kTasksWhenFullMax = 1024;  // in that table

enum class Growth : std::uint8_t { none, reserve, rows };

constexpr bool allows(node::Room room, Growth growth) {
  return growth == Growth::none || room == node::Room::enough || (room == node::Room::reserve && growth == Growth::reserve);
}

// These two measure the open transaction, and fail only on a disk error.
// What it adds to the service's tables. The start of a task may use the reserve for a few other rows.
base::Result<Growth> measure_growth(const Schema& schema, Tables& tables);
// It adds an idempotency key, or a session's response that is much larger than what it frees.
base::Result<bool> has_costly_response(const Schema& schema, Tables& tables);

}  // namespace service
