#include <chrono>
#include <optional>

#include "core/etcd/measures.h"
#include "core/etcd/metrics/etcd_families.h"
#include "io/measure_list.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr base::Duration kMillisecond = std::chrono::milliseconds(1);
const io::Histogram kNothing;  // empty, with the default buckets

void add_bbolt(node::MetricsText& text, const io::Measures& measures) {
  text.times("etcd_debugging_disk_backend_commit_write_duration_seconds", "Equal to etcd_disk_backend_commit_duration_seconds.",
             measures.of(io::Timed::store_commit));
  text.times("etcd_debugging_disk_backend_commit_rebalance_duration_seconds", "Always empty: lockstepd does not use bbolt.", kNothing);
  text.times("etcd_debugging_disk_backend_commit_spill_duration_seconds", "Always empty: lockstepd does not use bbolt.", kNothing);
  text.times("etcd_disk_backend_defrag_duration_seconds", "Duration of Defragment requests.", measures.of(measure::kStoreDefragment));
  text.times("etcd_debugging_snap_save_total_duration_seconds", "Equal to etcd_snap_fsync_duration_seconds.",
             measures.of(io::Timed::store_checkpoint));
  text.times("etcd_debugging_snap_save_marshalling_duration_seconds", "Always empty: a store checkpoint needs no marshalling.", kNothing);
  text.gauge("etcd_disk_defrag_inflight", "1 while a defragmentation is running, otherwise 0.",
             measures.of(measure::kDefragmentations) > 0);
}

void add_keys(node::MetricsText& text, const ServiceContext& context) {
  const mvcc::Store& store = context.machine.store();
  const std::optional<mvcc::Revision> compacted = store.compacted();
  text.counter("etcd_mvcc_range_total", "Range operations, including those in transactions.", store.counts.ranges);
  text.counter("etcd_mvcc_put_total", "Put operations.", store.counts.puts);
  text.counter("etcd_mvcc_delete_total", "Delete operations on a key or a range.", store.counts.deletions);
  text.counter("etcd_mvcc_txn_total", "Transactions with more than one range, put or delete operation.", store.counts.transactions);
  text.gauge("etcd_debugging_mvcc_keys_total", "Keys in the store at the current revision.", store.live_key_count());
  text.gauge("etcd_debugging_mvcc_total_put_size_in_bytes", "Bytes of keys and values written by put operations.", store.counts.put_bytes);
  text.gauge("etcd_debugging_mvcc_current_revision", "Current revision of the store.", mvcc::to_signed(store.current()));
  text.gauge("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction, or -1.",
             compacted ? mvcc::to_signed(*compacted) : -1);
}

void add_compaction(node::MetricsText& text, const ServiceContext& context) {
  const io::Measures& measures = context.world.observer.measures();
  text.times("etcd_mvcc_hash_duration_seconds", "Duration of Hash requests.", measures.of(measure::kHash));
  text.times("etcd_mvcc_hash_rev_duration_seconds", "Duration of HashKV requests.", measures.of(measure::kHashAtRevision));
  text.times("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds", "Pauses caused by compacting the key index.",
             measures.of(measure::kIndexCompaction), kMillisecond);
  text.times("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds", "Pauses caused by deleting compacted rows.",
             measures.of(measure::kCompactionPause), kMillisecond);
  text.times("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds", "Total duration of a compaction.",
             measures.of(measure::kCompaction), kMillisecond);
  text.gauge("etcd_debugging_mvcc_db_compaction_last", "Unix time at which the last compaction finished, or 0.",
             measures.of(measure::kLastCompaction));
  text.counter("etcd_debugging_mvcc_db_compaction_keys_total", "Key versions removed by compaction.",
               context.machine.store().counts.compacted);
  text.gauge("lockstep_store_cleared_revision", "Compactions up to this revision have been removed from the store's files. 0 if unknown.",
             mvcc::to_signed(context.machine.cleared().value_or(mvcc::Revision())));
}

}  // namespace

void add_store_families(node::MetricsText& text, const ServiceContext& context) {
  add_bbolt(text, context.world.observer.measures());
  add_keys(text, context);
  add_compaction(text, context);
}

void add_watch_families(node::MetricsText& text, const ServiceContext& context) {
  const io::Measures& measures = context.world.observer.measures();
  const std::int64_t watchers = measures.of(measure::kWatchers);
  text.gauge("etcd_debugging_mvcc_watch_stream_total", "Open watch streams.", measures.of(measure::kWatchStreams));
  text.gauge("etcd_debugging_mvcc_watcher_total", "Watchers on all watch streams.", watchers);
  text.gauge("etcd_debugging_mvcc_slow_watcher_total", "Watchers that are catching up, or whose client reads too slowly.",
             watchers - measures.of(measure::kSyncedWatchers));
  text.counter("etcd_debugging_mvcc_events_total", "Events sent to watchers.", measures.of(measure::kWatchEvents));
  text.gauge("etcd_debugging_mvcc_pending_events_total", "Applied entries whose events are not yet sent to every watcher.",
             measures.of(measure::kUntoldEntries));
  text.times("etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds", "Time per event loop turn spent sending watch events.",
             measures.of(measure::kWatchSlice));
  text.times("etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds", "Time spent sending watch events, per event.",
             measures.of(measure::kWatchSlicePerEvent));
  text.times("etcd_debugging_server_watch_send_loop_control_stream_duration_seconds", "Time to create or cancel a watcher.",
             measures.of(measure::kWatchControl));
  text.times("etcd_debugging_server_watch_send_loop_progress_duration_seconds", "Time to send progress notifications to watchers.",
             measures.of(measure::kWatchProgress));
  for (const auto& [words, count] : measures.of(measure::kStreamFailures).counts()) {
    text.counter("etcd_network_server_stream_failures_total", "Client streams that ended because of an invalid message.", count,
                 {{"API", words[1]}, {"Type", words[0]}});
  }
  text.counter("etcd_debugging_lease_granted_total", "Leases granted.", measures.of(measure::kLeasesGranted));
  text.counter("etcd_debugging_lease_revoked_total", "Leases revoked, including expired ones.", measures.of(measure::kLeasesRevoked));
  text.counter("etcd_debugging_lease_renewed_total", "Lease renewals handled by this member as leader.",
               measures.of(measure::kLeasesRenewed));
  text.counter("etcd_debugging_server_lease_expired_total", "Leases that this member found expired.", measures.of(measure::kLeasesExpired));
  text.times("etcd_debugging_lease_ttl_total", "TTLs of granted leases, in seconds.", measures.of(measure::kLeaseTtl),
             std::chrono::nanoseconds(1));
}

}  // namespace etcd
