#include "sim/oracles/idle_stats.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "core/base/number.h"
#include "core/base/text.h"

namespace sim::inline lockstep_internal {

namespace {

constexpr std::string_view kTrouble[] = {
    "etcd_network_disconnected_peers_total",
    "etcd_network_peer_received_failures_total",
    "etcd_network_peer_sent_failures_total",
    "etcd_network_server_stream_failures_total",
    "etcd_network_snapshot_receive_failures",
    "etcd_network_snapshot_receive_success",
    "etcd_network_snapshot_send_failures",
    "etcd_network_snapshot_send_success",
    "etcd_server_health_failures",
    "etcd_server_heartbeat_send_failures_total",
    "etcd_server_leader_changes_seen_total",
    "etcd_server_proposals_failed_total",
    "etcd_server_read_indexes_failed_total",
    "etcd_server_slow_apply_total",
    "etcd_server_slow_read_indexes_total",
    "lockstep_client_memory_waits_total",
};

// Read transactions are not listed, because a slow snapshot transfer to another member holds one.
constexpr std::string_view kHeld[] = {
    "etcd_debugging_mvcc_pending_events_total",
    "etcd_debugging_mvcc_slow_watcher_total",
    "etcd_debugging_mvcc_watch_stream_total",
    "etcd_debugging_mvcc_watcher_total",
    "etcd_disk_defrag_inflight",
    "etcd_server_proposals_pending",
    "etcd_server_snapshot_apply_in_progress_total",
    "lockstep_client_connections",
    "lockstep_client_memory_bytes",
    "lockstep_log_unsynced_entries",
    "lockstep_service_long_reads",
    "lockstep_service_waiting_calls",
};

constexpr std::string_view kStartedCalls = "grpc_server_started_total";
constexpr std::string_view kHandledCalls = "grpc_server_handled_total";

template <std::size_t N>
bool has(const std::string_view (&names)[N], std::string_view name) {
  return std::find(std::begin(names), std::end(names), name) != std::end(names);
}

}  // namespace

MemberStats idle_stats(std::string_view page) {
  MemberStats out;
  for (const std::string_view line : base::split_nonempty(page, '\n')) {
    const std::size_t space = line.rfind(' ');
    if (line.front() == '#' || space == std::string_view::npos) continue;
    const std::string_view name = line.substr(0, std::min(space, line.find('{')));
    const double value = base::leading_number<double>(line.substr(space + 1)).value_or(0);
    if (has(kTrouble, name)) out.trouble.emplace(line.substr(0, space), value);
    if (has(kHeld, name)) out.held.emplace(line.substr(0, space), value);
    if (name == kStartedCalls || name == kHandledCalls) {
      constexpr std::string_view kMethod = "grpc_method=";
      const std::string_view labels = line.substr(0, space).substr(std::min(line.find(kMethod), space));
      const std::string_view method = labels.substr(0, labels.find(",grpc_type"));
      out.held["open calls of " + std::string(method)] += name == kStartedCalls ? value : -value;
    }
  }
  return out;
}

}  // namespace sim
