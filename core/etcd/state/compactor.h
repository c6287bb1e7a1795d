// core/etcd/state/compactor.h: lets the store forget what was compacted, one slice after the other, with pauses between.
//
//   idle -> a slice -> pause -> a slice ... -> idle
//
// Each compaction gets its own pass, which also yields its hash, as in etcd: members compare these (backup reference §5).
//
// A slice is a turn's work at most, and none runs within an entry or while the store's tail is long, so that forgetting never holds up
// writes. The pace is a constant in both worlds.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/intrusive_list.h"
#include "core/base/time.h"
#include "io/world.h"
#include "storage/mvcc/hash.h"
#include "storage/mvcc/store.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

struct CompactionPace {
  mvcc::CompactionBudget slice;                              // etcd's --compaction-batch-limit
  base::Duration pause = std::chrono::milliseconds(10);      // between slices: --compaction-sleep-interval
  std::uint64_t unmaterialised_bytes_max = 16U << 20U;       // of the store; above it slices wait
  std::size_t block_size = mvcc::kBlockSize;                 // the smallest unit of a pass
};

// What the compactor notes of whoever waits.
class RemovalTicket {
 public:
  RemovalTicket() = default;

 private:
  friend class Compactor;
  mvcc::Revision revision_;
  std::uint64_t batch_ = 0;  // afterwards, while what they discarded is on its way to the store's files
};

// Embedded in whoever waits until compacted revisions are gone; to give up, RemovalWait::unlink().
class RemovalWait : public base::ListNode<RemovalWait>, public RemovalTicket {
 public:
  virtual void on_removed() = 0;

 protected:
  ~RemovalWait() = default;
};

class Compactor final {
 public:
  // All references outlive it.
  Compactor(const io::World& world, mvcc::Store& store, sqlite::Backend& backend, CompactionPace pace);

  // The store was opened: there may be something to forget, of a compaction whose hash nobody can find out any more.
  void wake();
  // A compaction was applied, or refused.
  void on_compaction();
  // A batch has reached the store's files.
  void on_room() { answer_committed(); }
  // Of what compaction at this revision and below made superfluous nothing is in the store's files. nullopt: that is not known of any.
  std::optional<mvcc::Revision> cleared() const { return cleared_; }
  // Of what was compacted something is still in the store's files, or may be.
  bool is_removing() const { return store_.is_compaction_pending() || removed_batch_ > backend_.stored_batch(); }
  // No slice runs any more, and whoever waits waits in vain.
  void stop();

  // Calls on_removed() on a later turn: when whatever compactions until now made superfluous has been discarded,
  // and that is committed in the store's files. Requires: the store was compacted.
  void wait(RemovalWait& wait);
  // Whoever waits for another one, of the same store when it was younger, waits for this one instead.
  void take_over(Compactor& other);

  // Of the newest compactions since the store was opened, ten at most, the newest last. One that comes while ten others wait for their hash
  // takes the place of the oldest.
  const std::deque<mvcc::KvHash>& hashes() const { return hashes_; }

 private:
  void on_timer();
  // Returns whether it discarded rows.
  bool run_slice();
  void note_hash(const mvcc::CompactionMark& mark);
  void note_removed();
  void answer_committed();
  void arm(base::Duration delay);

  const io::World world_;
  mvcc::Store& store_;
  sqlite::Backend& backend_;
  const CompactionPace pace_;
  bool is_stopped_ = false;
  std::optional<base::Instant> began_at_;     // the first slice since nothing was left to remove
  std::uint64_t removed_count_ = 0;           // rows since then
  std::optional<mvcc::Revision> newest_;      // compaction that was heard of
  std::optional<mvcc::Revision> hashed_;      // the newest one whose hash is known, or was lost with a restart
  std::deque<mvcc::CompactionMark> pending_;  // those that need a pass, oldest first
  std::deque<mvcc::KvHash> hashes_;
  base::IntrusiveList<RemovalWait> removing_;    // in the order of their revisions
  base::IntrusiveList<RemovalWait> committing_;  // in the order of their batches
  std::optional<mvcc::Revision> removed_;        // as the store said last; what it discarded for that is
  std::uint64_t removed_batch_ = 0;              // in this batch and in earlier ones
  std::optional<mvcc::Revision> cleared_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
