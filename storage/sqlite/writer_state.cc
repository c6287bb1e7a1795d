#include "storage/sqlite/writer_state.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "storage/sqlite/page.h"

namespace sqlite::inline lockstep_internal {

std::uint64_t WriterFacts::wal_bytes() const { return sizes.wal_frames * kWalFrameBytes; }

void WriterState::check_invariants() const {
  ASSERT(facts_.durable.applied <= facts_.stored);
  if (facts_.is_log_waiting() && facts_.has_unsynced_entries()) ASSERT(facts_.checkpoint_due == CheckpointDue::to_sync);
}

void WriterState::on_opened(base::LogIndex stored, const Sizes& sizes, const std::optional<Space>& space) {
  ASSERT(facts_.durable.applied <= stored);  // the opening job has checked that
  facts_.stored = stored;
  facts_.sizes = sizes;
  measure(space, 0);
  // The entries that are applied again may not fit after the old frames.
  facts_.must_restart_wal = facts_.is_tight(0);
}

void WriterState::want_durable(base::LogIndex applied) {
  ASSERT(facts_.wanted_durable <= applied);
  facts_.wanted_durable = applied;
  want_checkpoint(CheckpointDue::to_sync);
}

void WriterState::want_checkpoint(CheckpointDue due) { facts_.checkpoint_due = std::max(facts_.checkpoint_due, due); }

void WriterState::shrink(ShrinkWait& wait) {
  facts_.shrinking.waits.push_back(wait);
  facts_.shrinking.pages_left.reset();
  want_checkpoint(CheckpointDue::to_copy);
}

bool WriterState::admit(std::uint64_t row_bytes) {
  if (facts_.room.has_room_for(row_bytes, facts_.sizes)) return true;
  if (!std::exchange(facts_.refuses_data, true)) {
    observer_.log(io::Level::error,
                  "the disk is nearly full; rejecting new data and reserving the remaining space for deletes and compaction",
                  {{"what-helps", "delete data and compact its history if it has one, or enlarge the disk"}});
  }
  return false;
}

void WriterState::measure(const std::optional<Space>& space, std::uint64_t tail_bytes) {
  if (!space) return;
  facts_.room.measure(*space);
  // A service's follower admits no writes, but must free space as its leader does.
  if (options_.appends_rows) admit(tail_bytes);
  // It needs more space than that of one row, or the log would report each change back and forth.
  if (!facts_.refuses_data || !facts_.room.has_room_for(tail_bytes + options_.free_bytes_min / 4, facts_.sizes)) return;
  facts_.refuses_data = false;
  observer_.log(io::Level::info, "disk space is available again; accepting new data");
}

void WriterState::on_no_space(const base::Error& error) {
  if (std::exchange(facts_.lacks_space, true)) return;
  observer_.log(io::Level::warn, "no space left for the store; retrying", {{"error", error.detail}});
}

void WriterState::begin_batch(base::Instant now) {
  facts_.wal_copy = WalCopy::behind;
  facts_.batch_began = now;
}

void WriterState::on_batch_stored(const Batch& batch, std::uint64_t bulk_bytes, const Sizes& sizes) {
  ASSERT(facts_.stored <= batch.applied.index);
  facts_.stored = batch.applied.index;
  // A checkpoint may have ended since want_durable(), without the entries that were still in memory.
  if (facts_.is_log_waiting()) want_checkpoint(CheckpointDue::to_sync);
  last_batch_bulk_bytes_ = bulk_bytes;
  facts_.bulk_bytes += bulk_bytes;
  facts_.written_bytes += batch.value_bytes() - bulk_bytes;
  facts_.sizes = sizes;
  facts_.lacks_space = false;
}

std::uint64_t WriterState::begin_cleaning() {
  if (facts_.wal_copy == WalCopy::complete) facts_.wal_copy = WalCopy::behind;
  return std::exchange(last_batch_bulk_bytes_, 0);
}

void WriterState::begin_checkpoint(const CheckpointPlan& plan, std::uint64_t next_volume, base::Instant now) {
  if (facts_.is_shrinking() && !facts_.shrinking.pages_left) {
    facts_.shrinking.pages_left = facts_.sizes.free_pages;
    facts_.shrinking.thorough_below = next_volume;
  }
  facts_.last_checkpoint = plan;
  facts_.checkpoint_began = now;
  facts_.written_bytes = 0;
  facts_.bulk_bytes = 0;
}

bool WriterState::on_checkpoint_ended(const Sizes& sizes, bool has_synced) {
  count_returned_pages(sizes);
  facts_.sizes = sizes;
  if (!has_synced || !facts_.has_unsynced_entries()) return false;
  facts_.durable.applied = facts_.stored;
  return true;
}

void WriterState::count_returned_pages(const Sizes& after) {
  std::optional<std::uint64_t>& left = facts_.shrinking.pages_left;
  if (!left) return;
  const std::uint64_t returned = facts_.sizes.free_pages - std::min(facts_.sizes.free_pages, after.free_pages);
  left = std::min(*left - std::min(*left, returned), after.free_pages);
  // Even an empty `-wal` had no space for one page, so another attempt would fail too.
  if (facts_.last_checkpoint.vacuums && returned == 0 && facts_.wal_copy == WalCopy::complete) left = 0;
}

void WriterState::on_wal_copied(bool has_shortage, bool has_sealed) {
  ASSERT(!facts_.has_unsynced_entries());
  facts_.wal_copy = WalCopy::complete;
  facts_.checkpoint_due = CheckpointDue::no;
  facts_.is_file_short_of_room = has_shortage;
  if (!has_sealed) facts_.lacks_space = false;
}

void WriterState::on_wal_left(bool has_shortage, bool has_sources) {
  ASSERT(!facts_.has_unsynced_entries());
  facts_.wal_copy = WalCopy::incomplete;
  facts_.checkpoint_due = CheckpointDue::to_copy;
  facts_.is_file_short_of_room = has_shortage;
  facts_.waits_for_sources = has_sources;
}

void WriterState::end_shrinking() {
  base::IntrusiveList<ShrinkWait> waiting;
  waiting.take_all(facts_.shrinking.waits);
  while (!waiting.is_empty()) waiting.pop_front().on_shrunk();
}

}  // namespace sqlite
