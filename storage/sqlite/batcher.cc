#include "storage/sqlite/batcher.h"

#include <algorithm>
#include <utility>

#include "storage/sqlite/page.h"

namespace sqlite::inline lockstep_internal {

void Batcher::open(const Meta& meta) {
  ASSERT(tail_ == nullptr);
  tail_ = std::make_unique<Tail>(meta.applied, meta.state, options_.neighbour_rows);
}

void Batcher::on_change() {
  if (tail_->entry_is_open() || tail_->open_is_empty()) return;
  if (is_full()) {
    tail_->seal();
    timer_.disarm();
    on_work_();
  } else if (is_flush_due_) {
    on_work_();  // it was requested while the entry was open
  } else if (!timer_.is_armed() && !is_closed_) {
    delays_left_ = options_.batch_delays_max - 1;
    dropped_count_ = 0;
    clock_.arm(timer_, clock_.now() + options_.batch_delay);
  }
}

bool Batcher::is_full() const {
  // Dropped rows keep their memory until their batch is written. A restart applies their entries again, so this limits its time too.
  constexpr std::uint64_t kBatchMemoryPerWrittenByte = 4;
  // Neighbours may still lie on several pages if they are large. So they count as one only while the disk has space for that.
  constexpr std::uint64_t kWalsOfSpace = 8;
  const Batch& open = tail_->open();
  const bool has_space = facts_.room.free_bytes() / kWalsOfSpace >= options_.wal_bytes_max;
  const std::uint64_t rows = open.changes.size() - (has_space ? open.neighbour_count : 0) + open.appended.count() / options_.neighbour_rows;
  return open.written_bytes() >= options_.batch_bytes || open.memory_bytes() >= kBatchMemoryPerWrittenByte * options_.batch_bytes ||
         rows >= rows_max();
}

// Each deleted row may leave a page to write, and a batch needs disk space for all of its pages at once.
std::uint64_t Batcher::rows_max() const {
  constexpr std::uint64_t kTightPart = 16;
  return facts_.is_tight(tail_->bytes()) ? std::max<std::uint64_t>(options_.batch_rows / kTightPart, 1) : options_.batch_rows;
}

// SQLite may change both neighbours of a page from which it deletes, and the rest of the batch needs space too.
std::uint64_t Batcher::discards_max() const {
  constexpr std::uint64_t kFreeFramesPerDiscard = 8;
  if (facts_.is_tight(tail_->bytes())) return rows_max();
  return std::max(rows_max(), facts_.room.free_bytes() / (kFreeFramesPerDiscard * kWalFrameBytes));
}

// Another delay follows if this one has spared the store a row. But a nearly full disk needs the space that the batch may free.
void Batcher::on_delay_over() {
  const std::uint64_t dropped_count = tail_->open().appended.dropped_count();
  const bool has_spared_rows = std::exchange(dropped_count_, dropped_count) < dropped_count;
  if (has_spared_rows && delays_left_ > 0 && !is_hurried() && !facts_.needs_space(tail_->bytes())) {
    --delays_left_;
    return clock_.arm(timer_, clock_.now() + options_.batch_delay);
  }
  is_flush_due_ = true;
  on_work_();
}

void Batcher::seal_if_due() {
  if (is_flush_due_) seal_now();
}

void Batcher::seal_now() {
  if (tail_->entry_is_open()) return;
  is_flush_due_ = false;
  timer_.disarm();
  seal_rest();
}

void Batcher::seal_rest() {
  if (!tail_->entry_is_open() && !tail_->open_is_empty()) tail_->seal();
}

void Batcher::close() {
  is_closed_ = true;
  timer_.disarm();
}

void Batcher::check_invariants() const {
  ASSERT(!is_closed_);
  if (!tail_->entry_is_open() && !tail_->open_is_empty()) ASSERT(timer_.is_armed() || is_flush_due_);
}

}  // namespace sqlite
