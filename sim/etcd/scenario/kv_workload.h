// sim/etcd/scenario/kv_workload.h: etcd's main clients and sizes, for the shapes of sim/node/scenario/shapes.h.
#pragma once

#include "io/sim/decisions.h"
#include "sim/etcd/kv/slow_reads.h"
#include "sim/etcd/kv/workload.h"
#include "sim/etcd/sizes/limit_sizes.h"
#include "sim/etcd/sizes/sizes.h"
#include "sim/node/scenario/shapes.h"

namespace sim::etcd::inline lockstep_internal {

// `decisions` outlives the result.
inline DrawWorkload kv_workload(io::sim::Decisions& decisions) {
  return [&decisions](std::uint32_t operations, const WorkloadTimes& times, Plan& plan) {
    draw_etcd_sizes(decisions, plan);
    draw_workload(decisions, operations, times, plan);
  };
}

// Extends kv_workload() with small limits or slow reads in some seeds, and with some clients that use JSON or gzip.
inline DrawWorkload varied_kv_workload(io::sim::Decisions& decisions) {
  return [&decisions](std::uint32_t operations, const WorkloadTimes& times, Plan& plan) {
    draw_etcd_limits(decisions, plan);
    kv_workload(decisions)(operations, times, plan);
    draw_json_clients(decisions, plan);
    draw_gzip_clients(decisions, plan);
    draw_slow_reads(decisions, times, plan);
  };
}

}  // namespace sim::etcd
