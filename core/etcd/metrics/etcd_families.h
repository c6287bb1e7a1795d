// core/etcd/metrics/etcd_families.h: the metrics that only etcd has, beside those of core/node/metrics/families.h.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/node/metrics/metrics_text.h"

namespace etcd::inline lockstep_internal {

void add_store_families(node::MetricsText& text, const ServiceContext& context);  // keys and compaction
void add_watch_families(node::MetricsText& text, const ServiceContext& context);  // watchers and leases
// These two, and the rest.
void add_etcd_families(node::MetricsText& text, const ServiceContext& context);

}  // namespace etcd
