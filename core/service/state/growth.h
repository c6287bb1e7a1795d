// core/service/state/growth.h: decides what a handler may still do when the store is full.
//
// During a NOSPACE alarm a call may not make the service's tables larger. But a service deletes much data with a task, and that needs some
// space first. So there is a *reserve* above the quota (node::Quota::has_reserve()):
//
//   growth              within the reserve   beyond it
//   none                allowed              allowed
//   task                allowed              allowed
//   task_and_rows       allowed              refused by the member that has the call
//   rows, of a call     refused              refused
//   rows, of a timer    allowed              postponed, because the leader marks its ticks
//   rows, of a result   allowed              likewise
//
// The result of an entry depends only on the alarm, the mark and the sizes of rows, which are the same on all members.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/service/schema.h"
#include "core/service/state/tables.h"

namespace service::inline lockstep_internal {

// A transaction counts as the start of a task only within these limits.
inline constexpr std::size_t kTaskStartBytesMax = 4096;
inline constexpr std::size_t kTasksWhenFullMax = 1024;  // in that table

enum class Growth : std::uint8_t {
  none,
  task,           // it starts a task, and the other tables do not grow
  task_and_rows,  // it starts a task, and they grow a little; or it adds an idempotency key
  rows,
};

// Measures how many bytes the open transaction adds. It fails only on a disk error.
base::Result<Growth> measure_growth(const Schema& schema, Tables& tables);

}  // namespace service
