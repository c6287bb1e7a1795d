// storage/sqlite/writer_state.h: what the loop knows about the store's files, and what it still has to do for them.
//
//   0 ... durable ... stored ... applied      `durable` is synced, `stored` is committed, and the rest is in the tail (tail.h)
//
// Invariants:
//   - `durable` <= `stored`, and neither ever decreases. Only a checkpoint raises `durable`.
//   - While the log waits for entries that are stored and not durable, a checkpoint that syncs them is due.
//
// None of this is stored: a start takes `durable` from the log, and the rest from the files. The state changes when a job begins or ends,
// and starts no job itself. job_policy.h chooses the jobs.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/observer.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/space_guard.h"
#include "storage/sqlite/writer.h"

namespace sqlite::inline lockstep_internal {

// How much of SQLite's `-wal` file is also in the database file.
enum class WalCopy : std::uint8_t {
  behind,      // a job has written since the last checkpoint
  complete,    // the last checkpoint has copied everything
  incomplete,  // a reader or a full disk has kept the last checkpoint from finishing, and no batch has followed
};

// Each kind includes the one before it.
enum class CheckpointDue : std::uint8_t {
  no,
  to_copy,  // it waits for snapshots that would keep it from copying more
  to_sync,  // it runs even then, if it makes further entries durable
};

// What Backend::shrink() has asked for.
struct Shrinking {
  base::IntrusiveList<ShrinkWait> waits;
  std::optional<std::uint64_t> pages_left;  // still to return; nullopt: the next checkpoint counts them
  std::uint64_t thorough_below = 0;         // the volumes below this number must lose their garbage; 0: they have
};

// The parameters of one checkpoint.
struct CheckpointPlan {
  std::uint64_t vacuum_pages = 0;  // free pages to return to the disk
  bool vacuums = false;            // it is meant to return some
  bool awaits_reuse = false;       // it leaves the free pages for new rows
  std::uint64_t wal_bytes_max = UINT64_MAX;
};

struct WriterFacts {
  explicit WriterFacts(const BackendOptions& options) : room(options) {}

  std::uint64_t wal_bytes() const;
  bool is_log_waiting() const { return durable.applied < wanted_durable; }
  bool has_unsynced_entries() const { return durable.applied < stored; }
  bool is_shrinking() const { return !shrinking.waits.is_empty(); }
  // `tail_bytes` are the rows that still have to be written.
  bool is_tight(std::uint64_t tail_bytes) const { return room.is_tight(tail_bytes, sizes); }
  bool needs_space(std::uint64_t tail_bytes) const { return is_shrinking() || refuses_data || is_tight(tail_bytes); }

  base::StoreMark durable;
  base::LogIndex stored;
  base::LogIndex wanted_durable;  // the last entry that was applied at a call of Backend::want_durable()
  Sizes sizes;                    // as of the last job
  SpaceGuard room;                // likewise
  bool uses_volumes = false;
  bool uses_packs = false;
  bool withholds_batches = false;
  bool wants_dense_pages = false;
  base::Instant batch_began;

  WalCopy wal_copy = WalCopy::behind;
  CheckpointDue checkpoint_due = CheckpointDue::no;
  bool waits_for_sources = false;  // the next checkpoint would copy no more than the last one
  CheckpointPlan last_checkpoint;
  base::Instant checkpoint_began;
  std::uint64_t written_bytes = 0;  // of new rows since then, in the database
  std::uint64_t bulk_bytes = 0;     // and in volumes, by batches and cleaning

  bool refuses_data = false;           // too little disk space is left for new data
  bool lacks_space = false;            // a job has found none, and no later one has succeeded
  bool must_restart_wal = false;       // a batch found no space at the end of `-wal`, but there may be some at its start
  bool is_file_short_of_room = false;  // the last checkpoint found no space for the pages that the database file would gain
  Shrinking shrinking;
};

class WriterState {
 public:
  // Both references outlive it.
  WriterState(const BackendOptions& options, io::Observer& observer) : options_(options), observer_(observer), facts_(options) {}

  const WriterFacts& facts() const { return facts_; }
  void check_invariants() const;

  void begin_opening(const base::StoreMark& durable) { facts_.durable = durable; }
  void on_opened(base::LogIndex stored, const Sizes& sizes, const std::optional<Space>& space);

  // The requests of the store's user, as in Backend.
  void use_volumes() { facts_.uses_volumes = true; }
  void use_packs() { facts_.uses_packs = true; }
  void withhold_batches(bool withholds) { facts_.withholds_batches = withholds; }
  void want_dense_pages(bool wants) { facts_.wants_dense_pages = wants; }
  void want_durable(base::LogIndex applied);
  void want_checkpoint(CheckpointDue due);
  void shrink(ShrinkWait& wait);

  // Returns whether rows of this size fit beside the files. If they do not, the store refuses data until measure() finds enough space.
  bool admit(std::uint64_t row_bytes);
  // Takes what a job has measured at its end.
  void measure(const std::optional<Space>& space, std::uint64_t tail_bytes);
  // A job has found no disk space, and will be repeated.
  void on_no_space(const base::Error& error);
  // Snapshots that held checkpoints back may be gone.
  void stop_waiting_for_sources() { facts_.waits_for_sources = false; }

  void begin_batch(base::Instant now);
  // `bulk_bytes` of its values have gone to volumes.
  void on_batch_stored(const Batch& batch, std::uint64_t bulk_bytes, const Sizes& sizes);
  void set_must_restart_wal(bool must) { facts_.must_restart_wal = must; }

  // Returns the bulk bytes of the last batch, once. Cleaning moves as many, and so keeps pace with the writes.
  std::uint64_t begin_cleaning();
  void on_cleaning_ended(const Sizes& sizes) { facts_.sizes = sizes; }
  void on_bulks_moved(std::uint64_t bytes) { facts_.bulk_bytes += bytes; }
  void end_thorough_cleaning() { facts_.shrinking.thorough_below = 0; }

  // `next_volume` is the number that the next new volume gets.
  void begin_checkpoint(const CheckpointPlan& plan, std::uint64_t next_volume, base::Instant now);
  // Call it after each checkpoint. Returns whether the durable mark has moved.
  bool on_checkpoint_ended(const Sizes& sizes, bool has_synced);
  // One of these two follows if the checkpoint has synced, and the store goes on.
  void on_wal_copied(bool has_shortage, bool has_sealed);
  void on_wal_left(bool has_shortage, bool has_sources);
  // Notifies all that wait for shrink(). They may call the store.
  void end_shrinking();

 private:
  void count_returned_pages(const Sizes& after);

  const BackendOptions& options_;
  io::Observer& observer_;
  WriterFacts facts_;
  std::uint64_t last_batch_bulk_bytes_ = 0;  // until cleaning has made up for them
};

}  // namespace sqlite
