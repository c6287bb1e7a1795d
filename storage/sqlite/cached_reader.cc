#include "storage/sqlite/cached_reader.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "io/work_list.h"

namespace sqlite::inline lockstep_internal {

void CachedReader::open(Store& store, std::unique_ptr<Reader> reader, const Tail& tail) {
  ASSERT(reader_ == nullptr);
  store_ = &store;
  reader_ = std::move(reader);
  tail_ = &tail;
}

base::Result<std::optional<RowView>> CachedReader::read(Bucket bucket, std::uint64_t id, bool may_wait) {
  ASSERT(tail_ != nullptr);
  if (const Change* change = tail_->find(bucket, id); change != nullptr) {
    return change->kind == ChangeKind::put ? std::optional(change->row.view()) : std::nullopt;
  }
  const bool is_key = bucket == Bucket::key;
  if (const std::optional<std::string_view> value = is_key ? tail_->find_appended(id) : std::nullopt) {
    return std::optional(RowView{bucket, id, 0, 0, *value});
  }
  request_end_of_turn();
  if (const std::optional<RowView> recent = is_key ? recent_.find(id) : std::nullopt) {
    budget().pay(io::Work::row_copied);
    return recent;
  }
  Call call(*store_);
  if (!may_wait) call.refuse_to_wait();
  base::Result<std::optional<RowView>> row = paid(call, reader_->read(bucket, id));
  if (is_key && row && *row && (*row)->value.size() <= options_.recent_value_bytes) recent_.keep(**row);
  return row;
}

base::Result<std::optional<std::string_view>> CachedReader::read_appended(std::uint64_t id, ReadKind kind, bool may_wait) {
  ASSERT(tail_ != nullptr);
  if (const std::optional<std::string_view> value = tail_->find_appended(id)) return value;
  if (const std::optional<std::string_view> value = packs_.find(id)) {
    budget().pay(io::Work::row_copied);
    return value;
  }
  request_end_of_turn();
  Call call(*store_);
  if (!may_wait) call.refuse_to_wait();
  const base::Result<std::optional<RowView>> row = paid(call, reader_->read_appended(id, packs_));
  packs_.evict_down_to(packs_limit_.after(kind, packs_.memory_bytes()));
  if (!row) return base::fail(row.error());
  return *row ? std::optional((*row)->value) : std::nullopt;
}

void CachedReader::reserve_for_read(std::size_t row_bytes) {
  request_end_of_turn();
  reader_->reserve(row_bytes);
}

// Charges for a search of the files, whether or not it has found a row.
base::Result<std::optional<RowView>> CachedReader::paid(Call& call, base::Result<std::optional<RowView>> row) {
  // A read that would have to wait ends its transaction, and the next read begins another. That takes as long as so many rows.
  constexpr std::uint64_t kRowsOfRefusal = 8;
  if (!row && !call.may_wait() && row.error().code == base::Code::unavailable) {
    world_.observer.reached(base::Mark::store_row_was_cold);
    budget().pay(io::Work::row_read, kRowsOfRefusal);
  }
  budget().pay(io::Work::row_read);
  budget().pay(io::Work::page_fetched, call.take_fetched());
  if (row && *row) budget().pay(io::Work::kilobyte, (*row)->value.size() / 1024);
  return row;
}

// Merges two ordered sources. If a row is in both, the tail has the newer one.
base::Result<Step> CachedReader::step_to(Bucket bucket, std::uint64_t from, base::Duration work_max) {
  ASSERT(tail_ != nullptr);
  request_end_of_turn();
  const base::Duration end = work_max == base::Duration::max() ? work_max : budget().spent() + work_max;
  Call call(*store_);
  std::optional<RowView> stored;
  bool is_stored_current = false;  // it is the first one at or above `from`
  for (;;) {
    if (!is_stored_current) {
      base::Result<std::optional<RowView>> found = paid(call, reader_->read_at_or_after(bucket, from));
      if (!found) return base::fail(std::move(found.error()));
      stored = *found;
      if (!stored && bucket == Bucket::key) stored = tail_->find_appended_at_or_after(from);  // they follow all rows in the files
      is_stored_current = true;
    }
    const Change* change = tail_->find_at_or_after(bucket, from);
    if (change == nullptr || (stored && stored->id < change->row.id)) return Step{stored};
    if (change->kind == ChangeKind::put) return Step{change->row.view()};
    if (stored && stored->id == change->row.id) is_stored_current = false;
    from = change->row.id + 1;
    if (budget().spent() >= end) return Step{{}, from};
  }
}

void CachedReader::free_later(std::unique_ptr<Batch> batch) {
  written_.push_back(std::move(batch));
  request_end_of_turn();
}

std::shared_ptr<void> CachedReader::retire() { return std::make_shared<RecentPacks>(std::exchange(packs_, {})); }

void CachedReader::request_end_of_turn() {
  if (!std::exchange(is_end_requested_, true)) world_.loop.at_end_of_turn(end_of_turn_);
}

void CachedReader::on_end_of_turn() {
  is_end_requested_ = false;
  for (std::unique_ptr<Batch>& batch : written_) {
    if (batch->changes.size() <= options_.freed_changes) continue;
    world_.observer.reached(base::Mark::store_batch_freed_in_parts);
    freeing_.push_back(std::move(batch));
  }
  written_.clear();
  if (!freeing_.empty()) world_.loop.on_next_turn(next_freeing_);
  const Call call(*store_);
  reader_->end_turn();
  recent_.end_turn();
}

void CachedReader::free_some() {
  if (freeing_.empty()) return;
  std::deque<Change>& changes = freeing_.back()->changes;
  budget().pay(io::Work::key_seen, std::min<std::uint64_t>(changes.size(), options_.freed_changes));
  for (std::size_t i = 0; i < options_.freed_changes && !changes.empty(); ++i) changes.pop_back();
  if (changes.empty()) freeing_.pop_back();
  if (!freeing_.empty()) world_.loop.on_next_turn(next_freeing_);
}

void CachedReader::check_invariants() const {
  ASSERT(written_.empty() || is_end_requested_);
  ASSERT(recent_.bytes() <= recent_bytes_max(options_));
}

}  // namespace sqlite
