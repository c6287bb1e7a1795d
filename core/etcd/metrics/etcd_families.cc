#include "core/etcd/metrics/etcd_families.h"

#include <limits>

#include "core/etcd/measures.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

namespace {

using Kind = node::MetricsText::Kind;

// etcd's TestNoMetricsMissing expects these metrics. They are 0 because lockstepd has no such component.
struct Absent {
  Kind kind;
  std::string_view name;
};
constexpr std::string_view kNoGo = "Placeholder for dashboards: lockstepd has no Go runtime.";
constexpr Absent kOfGo[] = {
    {Kind::gauge, "go_goroutines"},
    {Kind::gauge, "go_gc_gogc_percent"},
    {Kind::gauge, "go_memstats_alloc_bytes"},
    {Kind::counter, "go_memstats_alloc_bytes_total"},
    {Kind::gauge, "go_memstats_buck_hash_sys_bytes"},
    {Kind::counter, "go_memstats_frees_total"},
    {Kind::gauge, "go_memstats_gc_sys_bytes"},
    {Kind::gauge, "go_memstats_heap_alloc_bytes"},
    {Kind::gauge, "go_memstats_heap_idle_bytes"},
    {Kind::gauge, "go_memstats_heap_inuse_bytes"},
    {Kind::gauge, "go_memstats_heap_objects"},
    {Kind::gauge, "go_memstats_heap_released_bytes"},
    {Kind::gauge, "go_memstats_heap_sys_bytes"},
    {Kind::gauge, "go_memstats_last_gc_time_seconds"},
    {Kind::counter, "go_memstats_mallocs_total"},
    {Kind::gauge, "go_memstats_mcache_inuse_bytes"},
    {Kind::gauge, "go_memstats_mcache_sys_bytes"},
    {Kind::gauge, "go_memstats_mspan_inuse_bytes"},
    {Kind::gauge, "go_memstats_mspan_sys_bytes"},
    {Kind::gauge, "go_memstats_next_gc_bytes"},
    {Kind::gauge, "go_memstats_other_sys_bytes"},
    {Kind::gauge, "go_memstats_stack_inuse_bytes"},
    {Kind::gauge, "go_memstats_stack_sys_bytes"},
    {Kind::gauge, "go_memstats_sys_bytes"},
};
constexpr std::string_view kNoOldStore = "Placeholder for dashboards: lockstepd has no etcd v2 store.";
constexpr Absent kOfOldStore[] = {
    {Kind::counter, "etcd_debugging_store_expires_total"},
    {Kind::counter, "etcd_debugging_store_watch_requests_total"},
    {Kind::gauge, "etcd_debugging_store_watchers"},
};
constexpr std::string_view kNoProxy = "Placeholder for dashboards: lockstepd is not a gRPC proxy.";
constexpr Absent kOfProxy[] = {
    {Kind::gauge, "etcd_grpc_proxy_cache_hits_total"},          {Kind::gauge, "etcd_grpc_proxy_cache_keys_total"},
    {Kind::gauge, "etcd_grpc_proxy_cache_misses_total"},        {Kind::counter, "etcd_grpc_proxy_events_coalescing_total"},
    {Kind::gauge, "etcd_grpc_proxy_watchers_coalescing_total"},
};

void add_absent_families(node::MetricsText& text, const ServiceContext& context) {
  for (const Absent& one : kOfGo) text.add(one.kind, one.name, kNoGo, 0);
  for (const Absent& one : kOfOldStore) text.add(one.kind, one.name, kNoOldStore, 0);
  for (const Absent& one : kOfProxy) text.add(one.kind, one.name, kNoProxy, 0);
  text.gauge("go_info", kNoGo, 1, {{"version", "none"}});
  text.gauge("etcd_server_go_version", kNoGo, 1, {{"server_go_version", "none"}});
  for (const std::string_view quantile : {"0", "0.25", "0.5", "0.75", "1"}) {
    text.add(node::MetricsText::Kind::summary, "go_gc_duration_seconds", kNoGo, 0, {{"quantile", std::string(quantile)}});
  }
  text.end_summary("go_gc_duration_seconds", 0, 0);
  // Go reports the largest number if there is no limit.
  const std::uint64_t limit = context.config.memory_limit_bytes;
  text.gauge("go_gc_gomemlimit_bytes", "The value of --memory-limit.",
             limit == 0 ? std::numeric_limits<std::int64_t>::max() : static_cast<std::int64_t>(limit));
}

}  // namespace

void add_etcd_families(node::MetricsText& text, const ServiceContext& context) {
  add_store_families(text, context);
  add_watch_families(text, context);
  add_absent_families(text, context);
  const io::Measures& measures = context.world.observer.measures();
  for (const bool is_good : {false, true}) {
    const io::Histogram& times = measures.of(is_good ? measure::kRange : measure::kFailedRange);
    if (times.count() == 0) continue;
    text.times("etcd_server_range_duration_seconds", "Time to read a key range, excluding the wait for the read index.", times,
               std::chrono::seconds(1), {{"success", is_good ? "true" : "false"}});
  }
  if (const std::optional<node::Version> cluster = node::parse_version(context.machine.members().cluster_version())) {
    const std::string version = std::to_string(cluster->major) + "." + std::to_string(cluster->minor);
    text.gauge("etcd_cluster_version", "The cluster version, in the cluster_version label.", 1, {{"cluster_version", version}});
  }
  for (const FeatureGate& gate : context.config.feature_gates) {
    text.gauge("etcd_server_feature_enabled", "1 if the feature gate is enabled, otherwise 0.", gate.is_enabled,
               {{"name", gate.name}, {"stage", gate.stage}});
  }
  text.gauge("etcd_debugging_auth_revision", "Current revision of the auth store (users and roles).", context.machine.users().revision());
}

}  // namespace etcd
