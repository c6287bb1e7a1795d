// core/etcd/limits.h: internal batch sizes and queue limits of a member.
//
// No flag sets them. A real server reaches most of them only under more load than a simulated run has, so the simulator lowers them to
// exercise the code that handles each limit (sim/etcd/sizes/limit_sizes.h).
#pragma once

#include <cstdint>

namespace etcd {

struct Limits {
  // --- leases ---
  std::uint64_t lease_revokes_per_scan = 500;  // of expired leases; scans run twice a second
  std::uint64_t lease_revokes_under_way = 16;  // proposed and not yet applied
  std::uint64_t lease_checkpoints_per_scan = 500;
  std::uint64_t lease_pile_up = 1000;                 // from this many leases on, a new leader spreads out their expiry
  std::uint64_t lease_expiries_per_second = 750;      // when spread out: three quarters of the revoke rate
  std::uint64_t renewals_waiting_max = 256;           // per stream, at least 1; above it the stream is not read
  std::uint64_t renewals_asked_max = 256;             // per stream and quorum round, at least 1
  std::uint64_t renewals_untaken_bytes = 64U << 10U;  // a client with this much unread gets no more responses

  // --- watchers ---
  std::uint64_t watch_told_at_once_bytes = 256U << 10U;  // a larger batch leaves the CPU caches before it is sent
  // Once events have waited this many slices (0.1 s) or reach this size (about what a client may leave unread), their watchers read them
  // from the store instead.
  std::uint64_t watch_waiting_slices = 40;
  std::uint64_t watch_waiting_bytes = 16U << 20U;

  // --- transactions ---
  std::uint64_t large_txn_fields = 500;               // above it a worker parses the request, and log entries take several turns
  std::uint64_t large_txn_piece_bytes = 1024;         // parsed per step: a few hundred operations at worst
  std::uint64_t large_txns_waiting = 64;              // for the worker. Each holds its bytes, and takes up to 0.5 s
  std::uint64_t large_answer_bytes = 4U << 20U;       // a larger response to a write is sent in parts
  std::uint64_t large_answer_part_bytes = 1U << 20U;  // the size of those parts
  // See state/response_limit.h. This limit decides the outcome of a log entry, so changing it needs a new feature level.
  std::uint64_t write_response_bytes = 64U << 20U;

  // --- users ---
  std::uint64_t tokens_per_scan = 1000;        // checked for expiry in one turn; scans run every second
  std::uint64_t held_call_bytes = 64U << 20U;  // of calls whose login is not applied yet

  // --- clients ---
  std::uint64_t waiting_clients = 256;                // per address, before the member serves. The oldest is dropped first
  std::uint64_t observer_untaken_bytes = 64U << 10U;  // an election observer with this much unread gets no more responses
  std::uint64_t backup_untaken_seconds = 60;          // a backup is aborted when its client reads nothing for this long

  // --- below core/etcd ---
  std::uint64_t readers_per_turn = 1000;   // replica::Options
  std::uint64_t cut_entries_max = 10'000;  // replica::Options
  std::uint64_t freed_changes = 10'000;    // sqlite::BackendOptions
  std::uint64_t recent_rows = 1U << 14U;   // sqlite::BackendOptions
  std::uint64_t parked_calls = 1000;       // rpc::ServerOptions
  std::uint64_t overdue_per_turn = 500;    // rpc::ServerOptions
};

}  // namespace etcd
