// sim/etcd/spans/etcd_spans.h: etcd's operations that have spans, and the KV calls (kv/operation.h) that a client traces.
#pragma once

#include "io/sim/decisions.h"
#include "sim/etcd/kv/kv_oracle.h"
#include "sim/node/spans/span_clients.h"
#include "sim/plan/plan.h"

namespace sim::etcd::inline lockstep_internal {

std::vector<TracedOperation> traced_operations();
// `answers` checks the responses, and must outlive the result.
TracedApplication traced_etcd(KvOracle& answers);

void draw_etcd_spans(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim::etcd
