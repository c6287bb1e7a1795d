// core/service/state/invariants.h: what holds for the framework's rows after each entry.
//
//   - Each timer, task and parked request has exactly one row in `$deadlines` or `$parked`, and each of those has its work.
//   - Each session has a timer, and so have the idempotency keys together. The KeyIndex has exactly the stored keys.
//   - `$schema` has at most one row, and the header has the feature level under today's rules.
//
// The rows of a dropped table are exempt, because the leader erases them in steps.
#pragma once

#include "core/service/state/state.h"
#include "core/service/state/store.h"

namespace service::inline lockstep_internal {

// Asserts them. It reads no disk, but visits every timer.
void check_invariants(const State& state, Store& store);

}  // namespace service
