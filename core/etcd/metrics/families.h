// core/etcd/metrics/families.h: what stands on the page of metrics, by subject (behaviour reference §12).
//
// Names, types, labels and bounds are etcd's, so that its dashboards and alerts work. A family without labels is there from the start, one with
// labels from its first value on. docs/reference/compatibility.md lists what has no counterpart here, and what is ours alone.
#pragma once

#include "core/etcd/metrics/metrics_text.h"
#include "core/etcd/metrics/process_stats.h"
#include "core/etcd/request/service_context.h"
#include "core/rpc/server.h"

namespace etcd {

void add_member_families(MetricsText& text, const ServiceContext& context);                           // etcd_server_, etcd_cluster_
void add_store_families(MetricsText& text, const ServiceContext& context);                            // etcd_disk_, etcd_mvcc_, etcd_snap_
void add_watch_families(MetricsText& text, const ServiceContext& context);                            // watchers and leases
void add_peer_families(MetricsText& text, const ServiceContext& context);                             // etcd_network_, of the other members
void add_call_families(MetricsText& text, const ServiceContext& context, const rpc::Server& server);  // grpc_server_, and bytes of clients
void add_process_families(MetricsText& text, const ProcessStats& process);                            // process_, os_, and the disk
void add_absent_families(MetricsText& text, const ServiceContext& context);                           // of what a member of ours has not
void add_own_families(MetricsText& text, const ServiceContext& context, const rpc::Server& server);   // lockstep_

// All of these.
MetricsText all_families(const ServiceContext& context, const rpc::Server& server,
                         const ProcessStats* process);  // null: nobody has looked

}  // namespace etcd
