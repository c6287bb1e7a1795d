#include <limits>
#include <string_view>

#include "core/etcd/metrics/families.h"

namespace etcd {

namespace {

using Kind = MetricsText::Kind;

// etcd's own check of its metrics (TestNoMetricsMissing) wants to see these. Zero is the truth: there is nothing of the kind.
struct Absent {
  Kind kind;
  std::string_view name;
};
constexpr std::string_view kNoGo = "Of Go's runtime: there is none in this process.";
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
constexpr std::string_view kNoOldStore = "Of the store of etcd 2: there is none.";
constexpr Absent kOfOldStore[] = {
    {Kind::counter, "etcd_debugging_store_expires_total"},
    {Kind::counter, "etcd_debugging_store_watch_requests_total"},
    {Kind::gauge, "etcd_debugging_store_watchers"},
};
constexpr std::string_view kNoProxy = "Of a gRPC proxy: this is none.";
constexpr Absent kOfProxy[] = {
    {Kind::gauge, "etcd_grpc_proxy_cache_hits_total"},          {Kind::gauge, "etcd_grpc_proxy_cache_keys_total"},
    {Kind::gauge, "etcd_grpc_proxy_cache_misses_total"},        {Kind::counter, "etcd_grpc_proxy_events_coalescing_total"},
    {Kind::gauge, "etcd_grpc_proxy_watchers_coalescing_total"},
};

}  // namespace

void add_process_families(MetricsText& text, const ProcessStats& process) {
  text.add(Kind::counter, "process_cpu_seconds_total", "CPU time of the process.", process.cpu_seconds);
  text.gauge("process_open_fds", "Descriptors in use.", process.descriptors);
  text.gauge("process_max_fds", "Descriptors that there may be.", process.descriptors_max);
  text.gauge("os_fd_used", "Descriptors in use.", process.descriptors);
  text.gauge("os_fd_limit", "Descriptors that there may be.", process.descriptors_max);
  text.gauge("process_resident_memory_bytes", "Memory that the process has.", process.resident_bytes);
  text.gauge("process_virtual_memory_bytes", "Addresses that it has.", process.virtual_bytes);
  text.gauge("process_virtual_memory_max_bytes", "Addresses that it may have.", process.virtual_bytes_max);
  text.add(Kind::gauge, "process_start_time_seconds", "When it began, in seconds since 1970.", process.began);
  text.counter("process_network_receive_bytes_total", "Bytes that have come over IP, to all processes of this network.",
               process.received_bytes);
  text.counter("process_network_transmit_bytes_total", "Bytes that they have sent.", process.sent_bytes);
  text.gauge("go_threads", "Threads of the process.", process.threads);
  text.gauge("go_sched_gomaxprocs_threads", "Processors that they may run on.", process.processors);
  if (process.tape_bytes_max > 0) {
    text.gauge("lockstep_flight_recorder_size_bytes", "The bound of the flight recorder's tape.", process.tape_bytes_max);
    text.gauge("lockstep_flight_recorder_free_bytes", "What is left of it; 0: the member is not recorded.", process.tape_free_bytes);
  }
  if (process.disk_bytes == 0) return;
  text.gauge("lockstep_disk_size_bytes", "The disk of the data directory, or that of the log if that has less room.", process.disk_bytes);
  text.gauge("lockstep_disk_free_bytes", "What is free there.", process.disk_free_bytes);
}

void add_absent_families(MetricsText& text, const ServiceContext& context) {
  for (const Absent& one : kOfGo) text.add(one.kind, one.name, kNoGo, 0);
  for (const Absent& one : kOfOldStore) text.add(one.kind, one.name, kNoOldStore, 0);
  for (const Absent& one : kOfProxy) text.add(one.kind, one.name, kNoProxy, 0);
  text.gauge("go_info", kNoGo, 1, {{"version", "none"}});
  text.gauge("etcd_server_go_version", kNoGo, 1, {{"server_go_version", "none"}});
  for (const std::string_view quantile : {"0", "0.25", "0.5", "0.75", "1"}) {
    text.add(Kind::summary, "go_gc_duration_seconds", kNoGo, 0, {{"quantile", std::string(quantile)}});
  }
  text.end_summary("go_gc_duration_seconds", 0, 0);
  // Go says the largest number where there is no limit.
  const std::uint64_t limit = context.config.memory_limit_bytes;
  text.gauge("go_gc_gomemlimit_bytes", "What --memory-limit says.",
             limit == 0 ? std::numeric_limits<std::int64_t>::max() : static_cast<std::int64_t>(limit));
}

}  // namespace etcd
