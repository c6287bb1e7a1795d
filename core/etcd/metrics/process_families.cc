#include <limits>
#include <string_view>

#include "core/etcd/metrics/families.h"

namespace etcd {

namespace {

using Kind = MetricsText::Kind;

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

}  // namespace

void add_process_families(MetricsText& text, const ProcessStats& process) {
  text.add(Kind::counter, "process_cpu_seconds_total", "CPU time used by the process, in seconds.", process.cpu_seconds);
  text.gauge("process_open_fds", "Open file descriptors.", process.descriptors);
  text.gauge("process_max_fds", "Limit on open file descriptors.", process.descriptors_max);
  text.gauge("os_fd_used", "Open file descriptors.", process.descriptors);
  text.gauge("os_fd_limit", "Limit on open file descriptors.", process.descriptors_max);
  text.gauge("process_resident_memory_bytes", "Resident memory of the process, in bytes.", process.resident_bytes);
  text.gauge("process_virtual_memory_bytes", "Virtual memory of the process, in bytes.", process.virtual_bytes);
  text.gauge("process_virtual_memory_max_bytes", "Limit on the virtual memory of the process, in bytes.", process.virtual_bytes_max);
  text.add(Kind::gauge, "process_start_time_seconds", "Start time of the process, in seconds since the Unix epoch.", process.began);
  text.counter("process_network_receive_bytes_total", "IP bytes received by all processes in this network namespace.",
               process.received_bytes);
  text.counter("process_network_transmit_bytes_total", "IP bytes sent by all processes in this network namespace.", process.sent_bytes);
  text.gauge("go_threads", "OS threads of the process.", process.threads);
  text.gauge("go_sched_gomaxprocs_threads", "CPUs that the process may run on.", process.processors);
  if (process.tape_bytes_max > 0) {
    text.gauge("lockstep_flight_recorder_size_bytes", "Size limit of the flight recording.", process.tape_bytes_max);
    text.gauge("lockstep_flight_recorder_free_bytes", "Space left for the flight recording. 0 if the member is not recording.",
               process.tape_free_bytes);
  }
  if (process.disk_bytes == 0) return;
  text.gauge("lockstep_disk_size_bytes", "Size of the data directory's disk, or of the WAL's disk if that has less free space.",
             process.disk_bytes);
  text.gauge("lockstep_disk_free_bytes", "Free space on the data directory's disk or the WAL's disk, whichever has less.",
             process.disk_free_bytes);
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
  // Go reports the largest number if there is no limit.
  const std::uint64_t limit = context.config.memory_limit_bytes;
  text.gauge("go_gc_gomemlimit_bytes", "The value of --memory-limit.",
             limit == 0 ? std::numeric_limits<std::int64_t>::max() : static_cast<std::int64_t>(limit));
}

}  // namespace etcd
