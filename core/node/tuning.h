// core/node/tuning.h: sizes, delays and queue limits that no flag sets.
//
// The simulator makes them small, so that what is rare in a daemon happens in every run. wal::Options, replica::Options,
// sqlite::BackendOptions and peer::Options explain those that are passed on to them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string_view>

#include "core/base/time.h"
#include "core/peer/options.h"

namespace node::inline lockstep_internal {

inline constexpr std::int64_t kQuotaBytesDefault = std::int64_t{2} << 30U;  // behaviour reference §8.1

struct Tuning {
  std::uint64_t log_segment_bytes = 16U << 20U;
  std::uint64_t apply_slice_entries = 512;
  std::uint64_t catch_up_entries = 5000;
  std::uint64_t truncate_step_entries = 1000;
  std::uint64_t unapplied_entries_max = 5000;
  std::uint64_t kept_entries_max = 200'000;
  std::uint64_t kept_bytes_max = 256U << 20U;
  std::uint64_t kept_on_disk_bytes_max = std::uint64_t{8} << 30U;
  std::uint64_t snapshots_max = 2;
  std::uint64_t unmaterialised_bytes_max = 64U << 20U;
  base::Duration group_commit_interval = std::chrono::milliseconds(1);
  std::uint64_t store_batch_rows = 4000;
  base::Duration store_batch_delay = std::chrono::milliseconds(100);
  std::uint64_t store_neighbour_rows = 1;
  std::uint64_t store_batch_delays_max = 1;
  std::uint64_t store_job_slice_us = 0;
  std::uint64_t store_wal_bytes_max = 64U << 20U;
  std::uint64_t stream_queued_bytes_max = 1U << 20U;  // a client with this much unread gets nothing new
  std::uint64_t store_snapshot_wal_bytes = 256U << 20U;
  std::uint64_t store_snapshot_wal_bytes_max = std::uint64_t{4} << 30U;
  base::Duration store_checkpoint_delay = std::chrono::seconds(5);
  std::uint64_t store_vacuum_pages = 1024;
  base::Duration store_vacuum_delay = std::chrono::seconds(1);
  std::uint64_t store_page_cache_bytes = 64U << 20U;
  std::uint64_t store_scan_cache_bytes = 8U << 20U;  // twice this is the share of the page cache that a service leaves unused
  std::uint64_t store_lookup_cache_bytes = 0;        // a service derives it from its memory limit
  std::uint64_t store_bulk_bytes_min = 512;
  std::uint64_t store_pack_bytes = 950;
  std::uint64_t store_volume_bytes = 8U << 20U;
  std::uint64_t store_scrub_bytes = 1U << 20U;  // the bytes that one step reads to find corruption; 0: disabled
  base::Duration store_scrub_delay = std::chrono::milliseconds(250);
  base::Duration store_scrub_rest = std::chrono::seconds(5);
  base::Duration state_check_interval = std::chrono::seconds(5);  // between comparisons of the members' states; 0: there are none
  base::Duration log_scrub_delay = std::chrono::seconds(4);       // between two WAL segments
  std::uint64_t repairs_per_day = 2;                              // a disk that needs more is bad
  std::int64_t quota_bytes_default = kQuotaBytesDefault;
  bool limits_key_memory = false;                         // it suits only a store that frees a key's memory when the key is erased
  std::uint64_t large_answer_bytes = 4U << 20U;           // a larger response to a write is sent in parts
  std::uint64_t large_answer_part_bytes = 1U << 20U;      // the size of those parts
  std::uint64_t held_call_bytes = 64U << 20U;             // the limit for calls whose login is not applied yet
  std::uint64_t waiting_clients = 256;                    // per address, before the member serves. The oldest is dropped first
  std::uint64_t backup_untaken_seconds = 60;              // a backup is aborted when its client reads nothing for this long
  std::uint64_t readers_per_turn = 1000;                  // replica::Options
  std::uint64_t cut_entries_max = 10'000;                 // replica::Options
  std::uint64_t freed_changes = 10'000;                   // sqlite::BackendOptions
  std::uint64_t recent_rows = 1U << 14U;                  // sqlite::BackendOptions
  std::uint64_t parked_calls = 1000;                      // rpc::ServerOptions
  std::uint64_t overdue_per_turn = 500;                   // rpc::ServerOptions
  std::uint64_t append_bytes_max = 1U << 20U;             // raft::FlowLimits
  std::uint64_t in_flight_appends_max = 256;              // raft::FlowLimits
  std::uint64_t in_flight_bytes_max = 16U << 20U;         // raft::FlowLimits
  std::uint64_t read_retry_ticks = 5;                     // replica::Options
  std::uint64_t forward_bytes_max = 1U << 20U;            // replica::Options
  std::uint64_t apply_slice_bytes = 1U << 20U;            // replica::Options
  std::uint64_t write_batch_bytes = 4U << 20U;            // replica::Options
  std::uint64_t group_commit_entries = 16;                // replica::Options
  std::uint64_t group_commit_bytes = 64U << 10U;          // replica::Options
  std::uint64_t log_scrub_window_bytes = 256U << 10U;     // wal::Options
  std::uint64_t log_retired_per_job = 8;                  // wal::Options
  std::uint64_t store_volume_buffer_bytes = 256U << 10U;  // sqlite::BackendOptions
  std::uint64_t store_fill_unsynced_bytes = 4U << 20U;    // sqlite::BackendOptions
  std::uint64_t recent_value_bytes = 16U << 10U;          // sqlite::BackendOptions
  std::uint64_t store_batch_bytes = 4U << 20U;            // sqlite::BackendOptions
  std::uint64_t cold_row_threads = 4;                     // sqlite::BackendOptions
  std::uint64_t restart_lag_entries = 1000;               // a voter that lags further prevents planned restarts
  std::uint64_t successor_lag_entries = 1000;             // a repaired member that lags further is not promoted yet
  std::uint64_t abandoned_proposals = 1000;               // replica::Options
  std::uint64_t recent_state_hashes = 8192;               // a peer can ask for the state hash after one of this many entries
  std::uint64_t store_readers_max = 4;                    // of backups and hashes; each holds back old data in the store, and some memory
  std::uint64_t backup_chunks_per_turn = 8;
  std::uint64_t backup_freed_on_loop_bytes = 256U << 10U;  // a worker frees a backup that holds more memory
  std::uint64_t log_page_bytes = 256U << 10U;              // a response to an archiver ends with the entry that exceeds this
  std::uint64_t json_on_loop_bytes = 16U << 10U;           // a worker converts a larger request of etcd's JSON gateway
  std::uint64_t json_piece_bytes = 32U << 10U;             // of a response, converted in one step
  std::uint64_t small_answer_bytes = 64U << 10U;           // rpc::ServerOptions
  std::uint64_t free_calls = 64;                           // rpc::ServerOptions
  std::uint64_t stream_window_bytes = 1U << 20U;           // rpc::ServerOptions
  std::uint64_t socket_write_bytes = 256U << 10U;          // rpc::ServerOptions
  std::uint64_t compression_bytes_per_turn = 48U << 10U;   // rpc::CompressionLimits
  std::uint64_t compressed_part_bytes = 1U << 20U;         // rpc::CompressionLimits

  base::Duration log_proof_delay = std::chrono::milliseconds(100);    // wal::Options::idle_proof_delay
  base::Duration log_retry_delay = std::chrono::milliseconds(200);    // wal::Options::room_retry_delay
  base::Duration store_retry_delay = std::chrono::milliseconds(200);  // sqlite::BackendOptions::retry_delay
  base::Duration store_space_delay = std::chrono::seconds(1);         // sqlite::BackendOptions::room_delay
  base::Duration unread_output_timeout = std::chrono::seconds(30);    // rpc::ServerOptions::take_timeout
  base::Duration partial_request_timeout = std::chrono::seconds(30);  // rpc::ServerOptions::request_timeout
  peer::Options peer;

  // The application's wording, in the error of a member that has no memory for a request and in the log line about the quota.
  std::string_view overload_text = "etcdserver: too many requests";
  bool marks_errors = false;  // as rpc::ServerOptions
  // The response headers that a page of an allowed origin may read. Such a page may also send any header. Empty: CORS is as in etcd.
  std::string_view exposed_headers;
  bool refuses_foreign_pages = false;  // see server/http_access.h; false: as in etcd
  std::string_view how_to_free_space = "run etcdctl compact";
};

}  // namespace node
