// core/node/metrics/families.h: the metric families of /metrics, grouped by subject (behaviour reference §12).
//
// Names, types, labels and histogram buckets are etcd's, so that its dashboards and alerts work. A family without labels is present from
// the start, and one with labels from its first sample. docs/replace-etcd/compatibility.md lists the missing and the additional metrics.
#pragma once

#include "core/node/metrics/metrics_text.h"
#include "core/node/metrics/process_stats.h"
#include "core/node/request/context.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

void add_member_families(MetricsText& text, const Context& context);                           // etcd_server_, etcd_cluster_
void add_disk_families(MetricsText& text, const Context& context);                             // etcd_disk_, etcd_mvcc_, etcd_snap_
void add_peer_families(MetricsText& text, const Context& context);                             // etcd_network_, of the other members
void add_call_families(MetricsText& text, const Context& context, const rpc::Server& server);  // grpc_server_, and bytes of clients
void add_process_families(MetricsText& text, const ProcessStats& process);                     // process_, os_, and the disk
void add_own_families(MetricsText& text, const Context& context, const rpc::Server& server);   // lockstep_
void add_repair_families(MetricsText& text, const Repairs& repairs, bool is_in_progress);      // lockstep_repair

// All of these, and the application's.
MetricsText all_families(const Context& context, const rpc::Server& server,
                         const ProcessStats* process);  // null: omit the process metrics

}  // namespace node
