// core/etcd/limits.h: internal batch sizes and queue limits of a member.
//
// No flag sets them. A real server reaches most of them only under more load than a simulated run has, so the simulator lowers them to
// exercise the code that handles each limit (sim/etcd/sizes/limit_sizes.h).
#pragma once

#include <cstdint>

namespace etcd::inline lockstep_internal {

struct Limits {
  // --- leases ---
  std::uint64_t lease_revokes_per_scan = 500;  // limits the revocations of expired leases; scans run twice a second
  std::uint64_t lease_revokes_under_way = 16;  // proposed and not yet applied
  std::uint64_t lease_checkpoints_per_scan = 500;
  std::uint64_t lease_pile_up = 1000;                  // from this many leases on, a new leader spreads out their expiry
  std::uint64_t lease_expiries_per_second = 750;       // when spread out: three quarters of the revoke rate
  std::uint64_t renewals_waiting_max = 256;            // per stream, at least 1; above it the stream is not read
  std::uint64_t renewals_asked_max = 256;              // per stream and quorum round, at least 1
  std::uint64_t renewals_untaken_bytes = 64U << 10U;   // a client with this much unread gets no more responses
  std::uint64_t lease_keys_slice_bytes = 256U << 10U;  // of a lease's keys, copied in one turn; a longer list reserves memory
  std::uint64_t lease_keys_joined_bytes = 64U << 10U;  // a shorter list of keys is sent in one buffer with the rest of its response
  std::uint64_t backup_sorted_leases = 200'000;        // a backup sorts this many in one pass over all leases

  // --- watchers ---
  std::uint64_t watch_told_at_once_bytes = 256U << 10U;  // a larger batch leaves the CPU caches before it is sent
  // Once events have waited this many slices (0.1 s) or reach this size (about what a client may leave unread), their watchers read them
  // from the store instead.
  std::uint64_t watch_waiting_slices = 40;
  std::uint64_t watch_waiting_bytes = 16U << 20U;
  // A response with prev_kv ends with the revision that reaches this size. A thousand small tombstones may have a gigabyte of previous
  // values.
  std::uint64_t watch_response_bytes = 8U << 20U;
  std::uint64_t watch_fragment_bytes = UINT64_MAX;  // fragments are also limited by --max-request-bytes
  std::uint64_t watch_shared_bytes = 4U << 10U;     // of events: copying fewer bytes is cheaper than sharing a buffer
  std::uint64_t watch_scans = UINT64_MAX;           // of the history, at the same time; also limited by kWalksMax

  // --- transactions ---
  std::uint64_t large_txn_fields = 500;              // above it a worker parses the request, and log entries take several turns
  std::uint64_t large_txn_piece_bytes = 1024;        // parsed per step: a few hundred operations at worst
  std::uint64_t large_txns_waiting = 64;             // for the worker. Each holds its bytes, and takes up to 0.5 s
  std::uint64_t txn_unreserved_bytes = 256U << 10U;  // a larger response to a read-only transaction reserves memory
  std::uint64_t response_part_bytes = 1U << 20U;     // a response that is built over many turns grows in parts of this size
  // See state/response_limit.h. This limit decides the outcome of a log entry, so changing it needs a new feature level.
  std::uint64_t write_response_bytes = 64U << 20U;

  // --- users ---
  std::uint64_t tokens_per_scan = 1000;        // checked for expiry in one turn; scans run every second
  std::uint64_t verified_tokens_max = 10'000;  // the cache of verified JWTs is emptied when it has this many
  std::uint64_t password_tasks = UINT64_MAX;   // that wait for a worker or run; also limited by the cost of bcrypt

  // --- clients ---
  std::uint64_t observer_untaken_bytes = 64U << 10U;  // an election observer with this much unread gets no more responses
};

}  // namespace etcd
