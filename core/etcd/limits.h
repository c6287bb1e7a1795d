// core/etcd/limits.h: how much is done at once, and how much may wait, before a member does something else with it.
//
// No flag sets them. A daemon meets most of them under a load that no simulated run has, so the simulator makes them small: what
// lies behind them is run all the same (sim/etcd/sizes/limit_sizes.h).
#pragma once

#include <cstdint>

namespace etcd {

struct Limits {
  // --- leases ---
  std::uint64_t lease_revokes_per_scan = 500;  // of leases that have run out; a scan comes twice a second
  std::uint64_t lease_revokes_under_way = 16;  // through the log
  std::uint64_t lease_checkpoints_per_scan = 500;
  std::uint64_t lease_pile_up = 1000;                 // from so many on a new leader sees to it that they do not all end at once,
  std::uint64_t lease_expiries_per_second = 750;      // but so many: three quarters of what can be revoked
  std::uint64_t renewals_waiting_max = 256;           // of a stream: beyond it nothing more is received. One at least
  std::uint64_t renewals_asked_max = 256;             // at a time: what a stream renews in one round of the quorum. One at least
  std::uint64_t renewals_untaken_bytes = 64U << 10U;  // a client that leaves this much gets nothing new

  // --- watchers ---
  std::uint64_t watch_told_at_once_bytes = 256U << 10U;  // more than that leaves the processor's caches before it is sent
  // Changes that have waited for so many slices, or come to so much, are read from the rows by whoever was to be told of them: a tenth of
  // a second, and about what a client may have untaken.
  std::uint64_t watch_waiting_slices = 40;
  std::uint64_t watch_waiting_bytes = 16U << 20U;

  // --- transactions ---
  std::uint64_t large_txn_fields = 500;               // with more than that it is read by a worker, and from the log over several turns,
  std::uint64_t large_txn_piece_bytes = 1024;         // in pieces of this size: some hundred operations at worst
  std::uint64_t large_txns_waiting = 64;              // for the worker. Each has its bytes in memory, and takes half a second at worst
  std::uint64_t large_answer_bytes = 4U << 20U;       // to a write: the connection gets it in parts,
  std::uint64_t large_answer_part_bytes = 1U << 20U;  // of this size
  // Of a write (state/response_limit.h). It decides what a log entry does, so another value needs another feature level.
  std::uint64_t write_response_bytes = 64U << 20U;

  // --- users ---
  std::uint64_t tokens_per_scan = 1000;        // that are looked at in one turn; a scan comes every second
  std::uint64_t held_call_bytes = 64U << 20U;  // of calls whose login is not applied yet

  // --- clients ---
  std::uint64_t waiting_clients = 256;  // of one address, before the member serves. Some may have given up, so the oldest goes
  std::uint64_t observer_untaken_bytes = 64U << 10U;  // an observer of an election that leaves this much gets nothing new
  std::uint64_t backup_untaken_seconds = 60;          // a backup is given up when its client takes nothing for so long

  // --- below core/etcd ---
  std::uint64_t readers_per_turn = 1000;   // replica::Options
  std::uint64_t cut_entries_max = 10'000;  // likewise
  std::uint64_t freed_changes = 10'000;    // sqlite::BackendOptions
  std::uint64_t recent_rows = 1U << 14U;   // likewise
  std::uint64_t parked_calls = 1000;       // rpc::ServerOptions
  std::uint64_t overdue_per_turn = 500;    // likewise
};

}  // namespace etcd
