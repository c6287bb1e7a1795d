// sim/etcd/quota/quota_plan.h: draws auto-compaction, and the clients that fill a store and free its space.
#pragma once

#include "core/base/time.h"
#include "io/sim/decisions.h"
#include "sim/node/quota/quota_plan.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// Enables auto-compaction in some plans.
void draw_own_compactions(io::sim::Decisions& decisions, Plan& plan);

// Enables auto-compaction in some plans. Gives some plans a small quota, and appends a client that fills the store and an operator that
// frees space. Both act for the last time at `last`. Earlier draws do not change. Requires: the rest of the plan is complete, and clients
// retry in the recovery phase, because their writes may be rejected until space is freed.
void draw_quota_clients(io::sim::Decisions& decisions, base::Duration last, Plan& plan);

}  // namespace sim::etcd
