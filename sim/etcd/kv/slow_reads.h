// sim/etcd/kv/slow_reads.h: keeps long reads in progress on all members, so that snapshots, compactions and shutdowns interrupt some.
//
// The other clients' reads take microseconds, and most of them wait for a read index while their member lags. These clients read all keys
// again and again from their member's own store, and much late work (io/sim/late_work.h) stretches each read.
#pragma once

#include "io/sim/decisions.h"
#include "sim/node/scenario/run_kind.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

// Appends such clients in a tenth of the runs that aim their requests at leader faults. Those runs also get the sizes and faults that
// make the reads slow and snapshots frequent. Requires: the plan has its sizes, its faults and its key-value clients.
void draw_slow_reads(io::sim::Decisions& decisions, const WorkloadTimes& times, Plan& plan);

}  // namespace sim::etcd
