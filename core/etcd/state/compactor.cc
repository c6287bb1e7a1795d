#include "core/etcd/state/compactor.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/etcd/measures.h"
#include "core/node/state/store_size.h"

namespace etcd::inline lockstep_internal {

namespace {
constexpr std::size_t kHashesMax = 10;  // as in etcd
}

Compactor::Compactor(const io::World& world, mvcc::Store& store, sqlite::Backend& backend, CompactionPace pace)
    : world_(world), store_(store), backend_(backend), pace_(pace) {
  ASSERT(pace_.slice.keys > 0);
  ASSERT(pace_.slice.versions > 0);
}

void Compactor::arm(base::Duration delay) {
  if (!timer_.is_armed()) world_.clock.arm(timer_, world_.clock.now() + delay);
}

void Compactor::wake() {
  newest_ = hashed_ = store_.compacted();
  if (!store_.is_compaction_pending()) return;
  pending_.push_back({*newest_, std::nullopt});
  if (!is_stopped_) arm(base::Duration(0));
}

void Compactor::on_compaction() {
  if (newest_ == store_.compacted()) return;
  pending_.push_back({*store_.compacted(), newest_});
  newest_ = store_.compacted();
  world_.observer.log(io::Level::info, "compact tree index", {{"revision", mvcc::to_signed(*newest_)}});
  if (pending_.size() > kHashesMax + 1) pending_.erase(pending_.begin() + 1);  // the first one may have begun
  if (!is_stopped_) arm(base::Duration(0));
}

void Compactor::stop() {
  is_stopped_ = true;
  timer_.disarm();
}

void Compactor::wait(RemovalWait& wait) {
  ASSERT(store_.compacted().has_value());
  wait.revision_ = *store_.compacted();
  removing_.push_back(wait);
  if (!is_stopped_) arm(base::Duration(0));
}

void Compactor::take_over(Compactor& other) {
  base::IntrusiveList<RemovalWait> waiting;
  waiting.take_all(other.committing_);
  waiting.take_all(other.removing_);
  while (!waiting.is_empty()) wait(waiting.pop_front());
}

void Compactor::on_timer() {
  const bool may_work = !store_.is_entry_open() && backend_.unmaterialised_bytes() <= pace_.unmaterialised_bytes_max;
  // The pause relieves the disk, so work in memory needs less of it.
  constexpr int kMemorySpeedup = 10;
  const bool was_in_memory = store_.is_compaction_pending() && may_work && !run_slice();
  if (store_.is_compaction_pending()) arm(was_in_memory ? pace_.pause / kMemorySpeedup : pace_.pause);
  note_removed();
  answer_committed();
}

bool Compactor::run_slice() {
  const mvcc::CompactionMark mark = pending_.front();
  io::Measures& measures = world_.observer.measures();
  const bool was_collecting = store_.is_compaction_collecting();
  const base::Instant began = world_.clock.moment();
  if (!began_at_) began_at_ = began;
  const std::uint64_t compacted_before = store_.counts.compacted;
  base::Marks marks;
  store_.run_compaction_slice(mark, pace_.slice, marks);
  world_.observer.reached(marks);
  const bool is_over = store_.removed() >= mark.revision;
  const bool has_discarded = is_over || store_.counts.compacted > compacted_before;
  if (has_discarded && hashed_ < mark.revision) note_hash(mark);
  const base::Instant now = world_.clock.moment();
  removed_count_ += store_.counts.compacted - compacted_before;
  // After a restart, a pass looks for rows that a crash has brought back. If it finds none, it was no compaction.
  const bool has_hash = hashed_ < mark.revision || (!hashes_.empty() && hashes_.back().revision == mvcc::to_signed(mark.revision));
  const bool is_compaction = has_hash || removed_count_ > 0;
  if (is_compaction && was_collecting) measures.add(measure::kIndexCompaction, now - began);
  if (is_compaction && has_discarded) measures.add(measure::kCompactionPause, now - began);
  if (!is_over) return has_discarded;
  while (!pending_.empty() && pending_.front().revision <= store_.removed()) pending_.pop_front();
  const base::Duration took = now - *std::exchange(began_at_, std::nullopt);
  if (!is_compaction) return true;
  measures.add(measure::kCompaction, took);
  measures.set(measure::kLastCompaction, world_.clock.wall_now().nanoseconds / 1'000'000'000);
  const std::int64_t size = node::store_size(backend_);
  const std::int64_t size_in_use = node::store_size_in_use(backend_);
  world_.observer.log(io::Level::info, "finished scheduled compaction",
                      {{"compact-revision", mvcc::to_signed(mark.revision)},
                       {"took", base::duration_text(took)},
                       {"number-of-keys-compacted", static_cast<std::int64_t>(std::exchange(removed_count_, 0))},
                       {"hash", std::int64_t{has_hash ? hashes_.back().hash : 0}},
                       {"current-db-size-bytes", size},
                       {"current-db-size", base::size_text(static_cast<std::uint64_t>(size))},
                       {"current-db-size-in-use-bytes", size_in_use},
                       {"current-db-size-in-use", base::size_text(static_cast<std::uint64_t>(size_in_use))}});
  return true;
}

void Compactor::note_hash(const mvcc::CompactionMark& mark) {
  hashed_ = mark.revision;
  const auto hash = static_cast<std::uint32_t>(backend_.replay_hook().number(store_.compaction_hash()));
  hashes_.push_back({hash, mark.before, mvcc::to_signed(mark.revision)});
  if (hashes_.size() > kHashesMax) hashes_.pop_front();
}

void Compactor::note_removed() {
  if (removed_ != store_.removed()) {
    removed_ = store_.removed();
    removed_batch_ = backend_.newest_batch();
  }
  while (!removing_.is_empty() && removing_.front().revision_ <= store_.removed()) {
    RemovalWait& wait = removing_.pop_front();
    wait.batch_ = backend_.newest_batch();
    committing_.push_back(wait);
  }
}

void Compactor::answer_committed() {
  if (removed_batch_ <= backend_.stored_batch()) cleared_ = removed_;
  while (!committing_.is_empty() && committing_.front().batch_ <= backend_.stored_batch()) {
    RemovalWait& wait = committing_.pop_front();
    cleared_ = std::max(cleared_, std::optional(wait.revision_));  // a later compaction may be in progress
    wait.on_removed();
  }
}

}  // namespace etcd
