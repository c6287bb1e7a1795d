#include "sim/etcd/metrics/etcd_families.h"

#include <set>
#include <vector>

#include "core/base/text.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

// The families in property_tests/process/etcd/etcd_metrics.txt that a member exports from startup, without the process metrics.
constexpr std::string_view kEtcdFamilies =
    "etcd_debugging_auth_revision etcd_debugging_disk_backend_commit_rebalance_duration_seconds "
    "etcd_debugging_disk_backend_commit_spill_duration_seconds etcd_debugging_disk_backend_commit_write_duration_seconds "
    "etcd_debugging_lease_granted_total etcd_debugging_lease_renewed_total etcd_debugging_lease_revoked_total "
    "etcd_debugging_lease_ttl_total etcd_debugging_mvcc_compact_revision etcd_debugging_mvcc_current_revision "
    "etcd_debugging_mvcc_db_compaction_keys_total etcd_debugging_mvcc_db_compaction_last "
    "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds etcd_debugging_mvcc_db_compaction_total_duration_milliseconds "
    "etcd_debugging_mvcc_events_total etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds etcd_debugging_mvcc_keys_total "
    "etcd_debugging_mvcc_pending_events_total etcd_debugging_mvcc_slow_watcher_total etcd_debugging_mvcc_total_put_size_in_bytes "
    "etcd_debugging_mvcc_watch_stream_total etcd_debugging_mvcc_watcher_total etcd_debugging_server_lease_expired_total "
    "etcd_debugging_server_watch_send_loop_control_stream_duration_seconds "
    "etcd_debugging_server_watch_send_loop_progress_duration_seconds "
    "etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds "
    "etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds etcd_debugging_snap_save_marshalling_duration_seconds "
    "etcd_debugging_snap_save_total_duration_seconds etcd_debugging_store_expires_total etcd_debugging_store_watch_requests_total "
    "etcd_debugging_store_watchers etcd_disk_backend_commit_duration_seconds etcd_disk_backend_defrag_duration_seconds "
    "etcd_disk_backend_snapshot_duration_seconds etcd_disk_defrag_inflight etcd_disk_wal_fsync_duration_seconds "
    "etcd_disk_wal_write_bytes_total etcd_disk_wal_write_duration_seconds etcd_grpc_proxy_cache_hits_total "
    "etcd_grpc_proxy_cache_keys_total etcd_grpc_proxy_cache_misses_total etcd_grpc_proxy_events_coalescing_total "
    "etcd_grpc_proxy_watchers_coalescing_total etcd_mvcc_db_open_read_transactions etcd_mvcc_db_total_size_in_bytes "
    "etcd_mvcc_db_total_size_in_use_in_bytes etcd_mvcc_delete_total etcd_mvcc_hash_duration_seconds "
    "etcd_mvcc_hash_rev_duration_seconds etcd_mvcc_put_total etcd_mvcc_range_total etcd_mvcc_txn_total "
    "etcd_network_client_grpc_received_bytes_total etcd_network_client_grpc_sent_bytes_total etcd_server_has_leader "
    "etcd_server_health_failures etcd_server_health_success etcd_server_heartbeat_send_failures_total etcd_server_id "
    "etcd_server_is_leader etcd_server_is_learner etcd_server_leader_changes_seen_total etcd_server_learner_promote_successes "
    "etcd_server_proposals_applied_total etcd_server_proposals_committed_total etcd_server_proposals_failed_total "
    "etcd_server_proposals_pending etcd_server_quota_backend_bytes etcd_server_read_indexes_failed_total etcd_server_slow_apply_total "
    "etcd_server_slow_read_indexes_total etcd_server_snapshot_apply_in_progress_total etcd_server_version "
    "etcd_snap_db_fsync_duration_seconds etcd_snap_db_save_total_duration_seconds etcd_snap_fsync_duration_seconds "
    "grpc_server_msg_received_total grpc_server_msg_sent_total grpc_server_started_total ";

}  // namespace

std::string_view missing_family(std::string_view page) {
  constexpr std::string_view kType = "# TYPE ";
  std::set<std::string_view> families;
  for (std::size_t at = page.find(kType); at != std::string_view::npos; at = page.find(kType, at)) {
    at += kType.size();
    families.insert(page.substr(at, page.find(' ', at) - at));
  }
  for (const std::string_view family : base::split_nonempty(kEtcdFamilies, ' ')) {
    if (!families.contains(family)) return family;
  }
  return {};
}

}  // namespace sim::etcd
