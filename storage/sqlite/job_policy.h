// storage/sqlite/job_policy.h: chooses the store worker's next job, and its parameters.
//
// The policy is pure: it has no state, reads no clock and changes nothing. The worker runs one job at a time, in this order of preference:
//
//   1. a slice of the scrub, which is rare and short
//   2. a step of cleaning a volume or of repacking pages, which rest between their steps
//   3. the oldest sealed batch, or first a checkpoint if the log or the size of `-wal` needs one
//   4. a checkpoint that is due
//
// Invariant: while a sealed batch waits and batches are not withheld, the policy chooses some job.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/time.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/vfs.h"
#include "storage/sqlite/writer_state.h"

namespace sqlite::inline lockstep_internal {

enum class NextJob : std::uint8_t {
  none,
  scrub,
  clean,
  batch,
  checkpoint,
  restart_wal,  // a checkpoint, for WriterFacts::must_restart_wal
};

class JobPolicy {
 public:
  // What the loop's side of the store looks like at this moment.
  struct Load {
    std::uint64_t tail_bytes = 0;
    std::size_t sealed_count = 0;
    bool is_hurried = false;   // as Backend::hurry() has asked
    bool has_sources = false;  // snapshots are being read
  };
  // The background work that could begin now.
  struct Chores {
    bool can_scrub = false;
    bool can_clean = false;
  };

  // It is a view for one decision. Both references outlive it.
  JobPolicy(const BackendOptions& options, const WriterFacts& facts, const Load& load) : options_(options), facts_(facts), load_(load) {}

  NextJob next(const Chores& chores) const;
  // The oldest batch, or the checkpoint that `-wal` needs before it. A closing store does no other work. Requires: a batch is sealed.
  NextJob next_for_batch() const;
  // Whether `-wal` has grown so much that no batch and no cleaning may run before a checkpoint.
  bool must_checkpoint_first() const;
  // Whether the disk space of empty volumes is needed. Only a checkpoint deletes them.
  bool needs_empty_volumes_deleted() const { return needs_space() && facts_.sizes.volumes.has_empty; }
  bool needs_space() const { return facts_.needs_space(load_.tail_bytes); }

  Pace pace() const;
  // What `-wal` shrinks to if it restarts with the next batch.
  std::uint64_t batch_wal_bytes() const;
  // The least that a step of cleaning moves.
  std::uint64_t cleaning_bytes_min() const;
  // What a step of repacking reads, and the size of the gaps in the pages that is not worth it.
  std::uint64_t repacking_bytes() const;
  std::uint64_t gap_bytes_max(bool is_urgent) const;
  CheckpointPlan plan_checkpoint(base::Instant now) const;
  // The time until the next checkpoint that returns free pages.
  base::Duration vacuum_delay() const;

 private:
  bool is_tight() const { return facts_.is_tight(load_.tail_bytes); }
  bool may_clean() const;
  bool will_reuse_free_pages(base::Instant now) const;

  const BackendOptions& options_;
  const WriterFacts& facts_;
  const Load load_;
};

}  // namespace sqlite
