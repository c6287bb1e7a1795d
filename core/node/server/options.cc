#include "core/node/server/options.h"

#include <algorithm>
#include <string>

namespace node::inline lockstep_internal {

namespace {
constexpr std::size_t kRequestOverheadBytes = 512U << 10U;  // what a message may exceed a proposal by (behaviour reference §14)
}

rpc::ServerOptions client_options(const Config& config, const Tuning& tuning, io::MemoryLedger& memory, io::MemoryLedger& http_memory,
                                  rpc::HttpAccess& access, rpc::CallObserver* watch) {
  rpc::ServerOptions options;
  options.receive_bytes_max = static_cast<std::size_t>(config.max_request_bytes) + kRequestOverheadBytes;
  options.concurrent_streams_max = config.max_concurrent_streams;
  options.memory = &memory;
  options.http_memory = &http_memory;
  options.times_calls = config.times_calls;
  options.watch = watch;
  options.marks_errors = tuning.marks_errors;
  options.no_memory_text =
      std::string(tuning.overload_text) + ": the memory limit for clients is reached; try again, or raise the server's --memory-limit";
  options.keepalive_min_time = config.grpc_keepalive_min_time;
  options.keepalive_interval = config.grpc_keepalive_interval;
  options.keepalive_timeout = config.grpc_keepalive_timeout;
  options.parked_calls_max = tuning.parked_calls;
  options.overdue_per_turn = tuning.overdue_per_turn;
  options.small_answer_bytes = tuning.small_answer_bytes;
  options.free_calls = tuning.free_calls;
  options.stream_window_bytes = tuning.stream_window_bytes;
  options.write_bytes = tuning.socket_write_bytes;
  options.compression = {tuning.compression_bytes_per_turn, tuning.compressed_part_bytes};
  options.take_timeout = tuning.unread_output_timeout;
  options.request_timeout = tuning.partial_request_timeout;
  options.http_access = &access;
  // The largest request in JSON: base64 makes four bytes of three.
  if (config.has_json_gateway) options.http.body_bytes_max += options.receive_bytes_max / 2 * 3;
  return options;
}

sqlite::BackendOptions store_options(const Tuning& tuning) {
  sqlite::BackendOptions options;
  options.batch_bytes = tuning.store_batch_bytes;
  options.batch_rows = tuning.store_batch_rows;
  options.batch_delay = tuning.store_batch_delay;
  options.neighbour_rows = tuning.store_neighbour_rows;
  options.batch_delays_max = tuning.store_batch_delays_max;
  options.job_slice = std::chrono::microseconds(tuning.store_job_slice_us);
  options.wal_bytes_max = tuning.store_wal_bytes_max;
  options.snapshot_wal_bytes = tuning.store_snapshot_wal_bytes;
  options.snapshot_wal_bytes_max = tuning.store_snapshot_wal_bytes_max;
  options.checkpoint_delay = tuning.store_checkpoint_delay;
  options.vacuum_pages = tuning.store_vacuum_pages;
  options.vacuum_delay = tuning.store_vacuum_delay;
  options.retry_delay = tuning.store_retry_delay;
  options.room_delay = tuning.store_space_delay;
  options.cold_row_threads = tuning.cold_row_threads;
  options.page_cache_bytes = tuning.store_page_cache_bytes;
  options.scan_cache_bytes = tuning.store_scan_cache_bytes;
  options.lookup_cache_bytes = tuning.store_lookup_cache_bytes;
  options.bulk_bytes_min = tuning.store_bulk_bytes_min;
  options.pack_bytes = tuning.store_pack_bytes;
  options.volume_bytes = tuning.store_volume_bytes;
  options.volume_buffer_bytes = tuning.store_volume_buffer_bytes;
  options.fill_unsynced_bytes = tuning.store_fill_unsynced_bytes;
  options.opens_with_bulks = false;
  options.scrub_bytes = tuning.store_scrub_bytes;
  options.scrub_delay = tuning.store_scrub_delay;
  options.scrub_rest = tuning.store_scrub_rest;
  options.freed_changes = tuning.freed_changes;
  options.recent_rows = tuning.recent_rows;
  options.recent_value_bytes = tuning.recent_value_bytes;
  options.free_bytes_min = 2 * tuning.log_segment_bytes;  // for the next WAL segment, and for one at a restart
  return options;
}

peer::Options peer_options(const Tuning& tuning, peer::LineageGuard& lineage) {
  peer::Options options = tuning.peer;
  options.lineage_guard = &lineage;
  return options;
}

wal::Options log_options(const Tuning& tuning) {
  wal::Options options;
  options.segment_bytes = tuning.log_segment_bytes;
  options.kept_bytes_max = tuning.kept_on_disk_bytes_max;
  options.scrub_delay = tuning.log_scrub_delay;
  options.scrub_window_bytes = tuning.log_scrub_window_bytes;
  options.retired_per_job = tuning.log_retired_per_job;
  options.idle_proof_delay = tuning.log_proof_delay;
  options.room_retry_delay = tuning.log_retry_delay;
  return options;
}

replica::Options replica_options(const Config& config, const Tuning& tuning) {
  replica::Options options;
  options.goes_on_alone = config.force_new_cluster;
  options.wal = log_options(tuning);
  options.tick_interval = config.heartbeat_interval;
  options.election_ticks = static_cast<std::uint32_t>(config.election_timeout / config.heartbeat_interval);
  options.flow.append_bytes_max = tuning.append_bytes_max;
  options.flow.in_flight_appends_max = tuning.in_flight_appends_max;
  options.flow.in_flight_bytes_max = tuning.in_flight_bytes_max;
  options.read_retry_ticks = static_cast<std::uint32_t>(tuning.read_retry_ticks);
  options.forward_bytes_max = tuning.forward_bytes_max;
  options.write_batch_bytes = tuning.write_batch_bytes;
  options.apply_slice_bytes = tuning.apply_slice_bytes;
  options.group_commit_interval = tuning.group_commit_interval;
  options.group_commit_entries = tuning.group_commit_entries;
  options.group_commit_bytes = tuning.group_commit_bytes;
  options.apply_slice_entries = tuning.apply_slice_entries;
  options.unmaterialised_bytes_max = tuning.unmaterialised_bytes_max;
  options.unapplied_entries_max = tuning.unapplied_entries_max;
  options.kept_entries_max = tuning.kept_entries_max;
  options.kept_bytes_max = tuning.kept_bytes_max;
  options.snapshots_max = tuning.snapshots_max;
  options.catch_up_entries = tuning.catch_up_entries;
  options.truncate_step_entries = tuning.truncate_step_entries;
  options.readers_per_turn = tuning.readers_per_turn;
  options.cut_entries_max = tuning.cut_entries_max;
  options.abandoned_proposals = tuning.abandoned_proposals;
  return options;
}

}  // namespace node
