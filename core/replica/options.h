// core/replica/options.h: the settings and limits of a replica.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/time.h"
#include "core/raft/configuration.h"
#include "core/raft/progress.h"
#include "core/replica/repair.h"
#include "storage/wal/wal.h"

namespace replica::inline lockstep_internal {

struct Options {
  // These two are used only if there is no WAL yet. Afterwards the WAL has them.
  wal::Identity identity;
  raft::Configuration configuration;

  // For a cluster that has lost its quorum: at its start, this member becomes the only one, with all that is in its log. Entries that only
  // other members have are lost, and none of those members may ever run again. No effect if it is alone already.
  bool goes_on_alone = false;
  RepairListener* repair = nullptr;  // outlives the replica; null: damage stops it

  wal::Options wal;
  base::Duration tick_interval = std::chrono::milliseconds(100);
  std::uint32_t election_ticks = 10;
  raft::FlowLimits flow;
  std::uint32_t read_retry_ticks = 5;           // a follower then repeats a ReadIndex request that has had no response
  std::uint64_t forward_bytes_max = 1U << 20U;  // of commands in one message to the leader; one larger command goes alone

  // The work of one turn, which is the same in both worlds.
  std::uint64_t apply_slice_entries = 512;
  std::uint64_t apply_slice_bytes = 1U << 20U;  // of commands; the time that they take also ends a slice (io/slice.h)
  std::uint64_t readers_per_turn = 1000;        // any number of reads may be waiting when a leader is found
  std::uint64_t write_batch_bytes = 4U << 20U;  // of entries in one write of the WAL; one larger entry goes alone

  // At each of these limits, the replica refuses new proposals as overloaded until the store has caught up.
  std::uint64_t unapplied_entries_max = 5000;           // committed, and not applied, as in etcd
  std::uint64_t unmaterialised_bytes_max = 64U << 20U;  // applied, and not in the store's files; applying pauses
  std::uint64_t kept_entries_max = 200'000;             // of the log in memory, with the queued proposals
  std::uint64_t kept_bytes_max = 256U << 20U;
  // A single member retains this many entries before the store's durable mark. A cluster retains all that half of the limits allow,
  // because a follower that needs a dropped entry needs a snapshot, which costs more. The entries after that snapshot stay on the disk
  // until the follower has them (wal::Options::kept_bytes_max).
  std::uint64_t catch_up_entries = 5000;
  std::uint64_t truncate_step_entries = 1000;  // the log is not truncated for fewer than this
  std::uint64_t cut_entries_max = 10'000;      // nor by more in one turn, because freeing them takes time
  std::uint64_t abandoned_proposals = 1000;    // removing fewer from the queue is not worth a pass over it
  std::size_t snapshots_max = 2;               // that are read for other members at a time

  base::Duration group_commit_interval{};   // the longest wait of a proposal for others (group_commit.h)
  std::uint64_t group_commit_entries = 16;  // a batch of this size waits no longer
  std::uint64_t group_commit_bytes = 64U << 10U;
};

}  // namespace replica
