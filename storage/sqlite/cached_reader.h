// storage/sqlite/cached_reader.h: the loop's reads of rows, from the first place that has them.
//
//   the tail -> recent rows, or recent packs -> SQLite and the volumes
//
// Invariants:
//   - A cache never returns a row that has changed since it was read, because each change calls forget().
//   - A row that has left the tail is visible to the reading connection, because its transaction ends when a batch commits.
//   - A view lives until its turn ends. So does a written batch, and the end of that turn is always requested.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/callback.h"
#include "io/world.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/cold_rows.h"
#include "storage/sqlite/reader.h"
#include "storage/sqlite/recent_packs.h"
#include "storage/sqlite/recent_rows.h"
#include "storage/sqlite/tail.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

class CachedReader {
 public:
  // Both references outlive it. `on_idle` runs when the last prefetch after stop_prefetching() has ended.
  CachedReader(const io::World& world, const BackendOptions& options, io::Callback on_idle)
      : world_(world), options_(options), cold_rows_(world.workers, options.cold_row_threads, on_idle) {}

  // Call it before any read. `store` outlives this object, and `tail` all reads.
  void open(Store& store, std::unique_ptr<Reader> reader, const Tail& tail);

  // As in Backend. Unless `may_wait`, a read fails as `unavailable` if it would have to wait for the device.
  base::Result<std::optional<RowView>> read(Bucket bucket, std::uint64_t id, bool may_wait = true);
  base::Result<std::optional<std::string_view>> read_appended(std::uint64_t id, ReadKind kind, bool may_wait);
  void bring(std::vector<std::uint64_t> ids, RowWait& wait) { cold_rows_.bring(*store_, std::move(ids), wait); }
  void reserve_for_read(std::size_t row_bytes);
  // As Backend::step_to(). It gives up once it has spent `work_max`.
  base::Result<Step> step_to(Bucket bucket, std::uint64_t from, base::Duration work_max);

  // Call it before a row changes or is deleted.
  void forget(Bucket bucket, std::uint64_t id) {
    if (bucket != Bucket::key) return;
    recent_.forget(id);
    packs_.forget(id);
  }
  // Call it when a batch has committed, before its rows leave the tail.
  void on_batch_committed() { reader_->end_transaction(); }
  // Frees a written batch after this turn, and a large one over several turns.
  void free_later(std::unique_ptr<Batch> batch);
  // As Backend::retire().
  std::shared_ptr<void> retire();

  void stop_prefetching() { cold_rows_.end(); }
  bool is_prefetching() const { return cold_rows_.is_working(); }
  void check_invariants() const;

 private:
  io::Budget& budget() const { return world_.loop.budget(); }
  base::Result<std::optional<RowView>> paid(Call& call, base::Result<std::optional<RowView>> row);
  void request_end_of_turn();
  void on_end_of_turn();
  void free_some();

  const io::World& world_;
  const BackendOptions& options_;
  Store* store_ = nullptr;
  const Tail* tail_ = nullptr;
  std::unique_ptr<Reader> reader_;
  RecentRows recent_{options_.recent_rows, recent_bytes_max(options_)};
  RecentPacks packs_;
  GrowingLimit packs_limit_{options_};
  ColdRows cold_rows_;
  std::vector<std::unique_ptr<Batch>> written_;  // views into them may still exist
  std::vector<std::unique_ptr<Batch>> freeing_;  // too large for one turn; no view is left
  bool is_end_requested_ = false;                // saves each read a call of the loop
  io::EndOfTurn end_of_turn_{[this] { on_end_of_turn(); }};
  io::EndOfTurn next_freeing_{[this] { free_some(); }};
};

}  // namespace sqlite
