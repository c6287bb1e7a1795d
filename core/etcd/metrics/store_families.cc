#include <chrono>
#include <optional>

#include "core/etcd/metrics/families.h"
#include "core/etcd/state/store_size.h"

namespace etcd {

namespace {

constexpr base::Duration kMillisecond = std::chrono::milliseconds(1);
const io::Histogram kNothing;  // of the default bounds

void add_disk(MetricsText& text, const ServiceContext& context) {
  const io::Measures& measures = context.world.observer.measures();
  text.times("etcd_disk_wal_write_duration_seconds", "How long it takes to write a batch of the log.", measures.of(io::Timed::log_write));
  text.times("etcd_disk_wal_fsync_duration_seconds", "How long a batch of the log then takes until it is durable.",
             measures.of(io::Timed::log_sync));
  text.gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the log.", measures.of(io::Count::log_bytes));
  text.times("etcd_disk_backend_commit_duration_seconds", "How long the store takes to write a batch.",
             measures.of(io::Timed::store_commit));
  text.times("etcd_debugging_disk_backend_commit_write_duration_seconds", "The same: a commit has no other part here.",
             measures.of(io::Timed::store_commit));
  text.times("etcd_debugging_disk_backend_commit_rebalance_duration_seconds", "Of bbolt; there is none here.", kNothing);
  text.times("etcd_debugging_disk_backend_commit_spill_duration_seconds", "Of bbolt; there is none here.", kNothing);
  text.times("etcd_disk_backend_defrag_duration_seconds", "How long Defragment takes.", measures.of(io::Timed::store_defragment));
  text.gauge("etcd_disk_defrag_inflight", "Whether that is under way.", measures.of(io::Present::defragmentations) > 0);
  text.times("etcd_disk_backend_snapshot_duration_seconds", "How long a backup takes, with the time of the client who gets it.",
             measures.of(io::Timed::store_backup));
}

// What etcd saves now and then, so that it can drop the front of its log, is a checkpoint of the store here.
void add_snapshots(MetricsText& text, const io::Measures& measures) {
  text.times("etcd_snap_fsync_duration_seconds", "How long it takes to make the store durable, so that the log can be cut.",
             measures.of(io::Timed::store_checkpoint));
  text.times("etcd_debugging_snap_save_total_duration_seconds", "The same: it has no other part here.",
             measures.of(io::Timed::store_checkpoint));
  text.times("etcd_debugging_snap_save_marshalling_duration_seconds", "Nothing is encoded for that here.", kNothing);
  text.times("etcd_snap_db_save_total_duration_seconds", "How long the snapshot of a leader takes to arrive, until it is durable.",
             measures.of(io::Timed::snapshot_arrival));
  text.times("etcd_snap_db_fsync_duration_seconds", "How long it takes to make it durable, when all of it is there.",
             measures.of(io::Timed::snapshot_sync));
}

void add_keys(MetricsText& text, const ServiceContext& context) {
  const mvcc::Store& store = context.machine.store();
  const sqlite::Backend& backend = context.machine.backend();
  const std::optional<mvcc::Revision> compacted = store.compacted();
  text.counter("etcd_mvcc_range_total", "Ranges that were read, alone or in transactions.", store.counts.ranges);
  text.counter("etcd_mvcc_put_total", "Keys put.", store.counts.puts);
  text.counter("etcd_mvcc_delete_total", "Keys and ranges deleted.", store.counts.deletions);
  text.counter("etcd_mvcc_txn_total", "Transactions of more than one of these.", store.counts.transactions);
  text.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the store's file.", store_size(backend));
  text.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The same without free pages.", store_size_in_use(backend));
  text.gauge("etcd_mvcc_db_open_read_transactions", "Backups and snapshots that are being read.", backend.open_read_count());
  text.gauge("etcd_debugging_mvcc_keys_total", "Keys that there are.", store.live_key_count());
  text.gauge("etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of keys and values put.", store.counts.put_bytes);
  text.gauge("etcd_debugging_mvcc_current_revision", "The newest revision.", mvcc::to_signed(store.current()));
  text.gauge("etcd_debugging_mvcc_compact_revision", "The last compaction, or -1.", compacted ? mvcc::to_signed(*compacted) : -1);
}

void add_compaction(MetricsText& text, const ServiceContext& context) {
  const io::Measures& measures = context.world.observer.measures();
  text.times("etcd_mvcc_hash_duration_seconds", "How long Hash takes.", measures.of(io::Timed::hash));
  text.times("etcd_mvcc_hash_rev_duration_seconds", "How long HashKV takes.", measures.of(io::Timed::hash_at_revision));
  text.times("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds", "How long others wait while a compaction looks at keys.",
             measures.of(io::Timed::index_compaction), kMillisecond);
  text.times("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds", "How long they wait while it removes what is superfluous.",
             measures.of(io::Timed::compaction_pause), kMillisecond);
  text.times("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds", "How long all of it takes.",
             measures.of(io::Timed::compaction), kMillisecond);
  text.gauge("etcd_debugging_mvcc_db_compaction_last", "When the last one was over, in seconds since 1970; 0: none was.",
             measures.of(io::Present::last_compaction));
  text.counter("etcd_debugging_mvcc_db_compaction_keys_total", "Versions of keys that compaction has removed.",
               context.machine.store().counts.compacted);
}

}  // namespace

void add_store_families(MetricsText& text, const ServiceContext& context) {
  add_disk(text, context);
  add_snapshots(text, context.world.observer.measures());
  add_keys(text, context);
  add_compaction(text, context);
}

void add_watch_families(MetricsText& text, const ServiceContext& context) {
  const io::Measures& measures = context.world.observer.measures();
  const std::int64_t watchers = measures.of(io::Present::watchers);
  text.gauge("etcd_debugging_mvcc_watch_stream_total", "Streams of the service Watch.", measures.of(io::Present::watch_streams));
  text.gauge("etcd_debugging_mvcc_watcher_total", "Watchers on them.", watchers);
  text.gauge("etcd_debugging_mvcc_slow_watcher_total", "Of them, those that catch up, or take too little.",
             watchers - measures.of(io::Present::synced_watchers));
  text.counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", measures.of(io::Count::watch_events));
  text.gauge("etcd_debugging_mvcc_pending_events_total", "Entries of the log of which some watcher is still to be told.",
             measures.of(io::Present::untold_entries));
  text.times("etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds", "How long a turn tells watchers of events.",
             measures.of(io::Timed::watch_events));
  text.times("etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds", "The same for each of them.",
             measures.of(io::Timed::watch_event));
  text.times("etcd_debugging_server_watch_send_loop_control_stream_duration_seconds", "How long it takes to make or end a watcher.",
             measures.of(io::Timed::watch_control));
  text.times("etcd_debugging_server_watch_send_loop_progress_duration_seconds", "How long it takes to tell watchers how far they are.",
             measures.of(io::Timed::watch_progress));
  for (const auto& [words, count] : measures.of(io::Tallied::stream_failures).counts()) {
    text.counter("etcd_network_server_stream_failures_total", "Streams that ended since they made no sense.", count,
                 {{"API", words[1]}, {"Type", words[0]}});
  }
  text.counter("etcd_debugging_lease_granted_total", "Leases granted.", measures.of(io::Count::leases_granted));
  text.counter("etcd_debugging_lease_revoked_total", "Leases that ended.", measures.of(io::Count::leases_revoked));
  text.counter("etcd_debugging_lease_renewed_total", "Renewals that this member decided.", measures.of(io::Count::leases_renewed));
  text.counter("etcd_debugging_server_lease_expired_total", "Leases whose time was over, as this member found.",
               measures.of(io::Count::leases_expired));
  text.times("etcd_debugging_lease_ttl_total", "Seconds for which leases were granted.", measures.of(io::Timed::lease_ttl),
             std::chrono::nanoseconds(1));
}

}  // namespace etcd
