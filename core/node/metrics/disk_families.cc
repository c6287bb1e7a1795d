// The metrics of the WAL and the store.
#include "core/node/metrics/families.h"
#include "core/node/state/store_size.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {
namespace {

void add_disk(MetricsText& text, const Context& context) {
  const io::Measures& measures = context.world.observer.measures();
  text.times("etcd_disk_wal_write_duration_seconds", "Time to write a batch to the WAL, excluding the sync.",
             measures.of(io::Timed::log_write));
  text.times("etcd_disk_wal_fsync_duration_seconds", "Time to sync a batch of the WAL to disk.", measures.of(io::Timed::log_sync));
  text.gauge("etcd_disk_wal_write_bytes_total", "Bytes written to the WAL.", measures.of(io::Count::log_bytes));
  text.times("etcd_disk_backend_commit_duration_seconds", "Time to commit a batch to the store.", measures.of(io::Timed::store_commit));
  text.times("etcd_disk_backend_snapshot_duration_seconds", "Time to send a backup, including waits for the client.",
             measures.of(io::Timed::store_backup));
}

// etcd's periodic snapshot, which lets it truncate its log, corresponds to a checkpoint of our store.
void add_snapshots(MetricsText& text, const io::Measures& measures) {
  text.times("etcd_snap_fsync_duration_seconds", "Duration of a store checkpoint, after which the WAL can be truncated.",
             measures.of(io::Timed::store_checkpoint));
  text.times("etcd_snap_db_save_total_duration_seconds", "Time to receive a snapshot from the leader and sync it to disk.",
             measures.of(io::Timed::snapshot_arrival));
  text.times("etcd_snap_db_fsync_duration_seconds", "Time to sync a completely received snapshot to disk.",
             measures.of(io::Timed::snapshot_sync));
}

}  // namespace

void add_disk_families(MetricsText& text, const Context& context) {
  add_disk(text, context);
  add_snapshots(text, context.world.observer.measures());
  const sqlite::Backend& backend = context.machine.backend();
  text.gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the store's files.", store_size(backend));
  text.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "Size of the store's files, excluding free space.", store_size_in_use(backend));
  text.gauge("etcd_mvcc_db_open_read_transactions", "Read transactions that are open for backups and snapshots.",
             backend.open_read_count());
}

}  // namespace node
