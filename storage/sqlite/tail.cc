#include "storage/sqlite/tail.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "core/base/assert.h"

namespace sqlite::inline lockstep_internal {

namespace {

// What a change costs besides its value; makes a million deletions count.
constexpr std::uint64_t kChangeBytes = 64;
// What SQLite stores beside the value of an appended row.
constexpr std::uint64_t kAppendedRowBytes = 16;

std::uint64_t bytes_of(const Change& change) { return kChangeBytes + change.row.value.size(); }

Change without_value(ChangeKind kind, Bucket bucket, std::uint64_t id) {
  Change change;
  change.kind = kind;
  change.row.bucket = bucket;
  change.row.id = id;
  return change;
}

}  // namespace

std::uint64_t Batch::value_bytes() const { return bytes - changes.size() * kChangeBytes + appended.value_bytes(); }

std::uint64_t Batch::written_bytes() const { return bytes + appended.value_bytes() + appended.count() * kAppendedRowBytes; }

Tail::Tail(base::EntryId applied, const base::Hash128& state, std::uint64_t neighbour_rows) : neighbour_rows_(neighbour_rows), state_(state) {
  ASSERT(neighbour_rows > 0);
  begin_batch(applied);
}

void Tail::begin_batch(base::EntryId applied) {
  open_ = std::make_unique<Batch>();
  open_->applied = applied;
  open_->state = state_;
  ++open_ordinal_;
  sealed_through_ = applied;
}

void Tail::put(Row row, const base::Hash128* replaced) {
  ASSERT(row.id >> 63U == 0);
  ASSERT(row.bucket == Bucket::key || (row.main == 0 && row.sub == 0));  // the other tables have no such columns
  const base::Hash128 added = hash(row);
  add_to_entry(added);
  open_->rows_delta.add(added);
  if (replaced != nullptr) {
    state_.remove(*replaced);
    open_->rows_delta.remove(*replaced);
  }
  record(Change{ChangeKind::put, std::move(row)});
}

void Tail::add_to_entry(const base::Hash128& row) {
  entry_is_open_ = true;
  state_.add(row);
  effect_.fold(row.high);
  effect_.fold(row.low);
}

void Tail::append(std::uint64_t id, std::string_view value) {
  ASSERT(id >> 63U == 0);
  add_to_entry(hash(RowView{Bucket::key, id, 0, 0, value}));
  open_->appended.add(id, value);
}

void Tail::append_owned(std::uint64_t id, std::string value) {
  ASSERT(id >> 63U == 0);
  add_to_entry(hash(RowView{Bucket::key, id, 0, 0, value}));
  open_->appended.add_owned(id, std::move(value));
}

void Tail::append_local(std::uint64_t id, std::string value) {
  ASSERT(id >> 63U == 0);
  entry_is_open_ = true;
  open_->appended.add_owned(id, std::move(value));
}

void Tail::erase(Bucket bucket, std::uint64_t id, const base::Hash128& replaced) {
  entry_is_open_ = true;
  state_.remove(replaced);
  open_->rows_delta.remove(replaced);
  effect_.fold(~replaced.high);  // told from putting the same row
  effect_.fold(~replaced.low);
  record(without_value(ChangeKind::erase, bucket, id));
}

void Tail::discard(Bucket bucket, std::uint64_t id) {
  if (bucket == Bucket::key && open_->appended.covers(id)) return open_->appended.drop(id);
  const auto found = rows(bucket).find(id);
  if (found != rows(bucket).end()) {
    const Newest newest = found->second;
    if (newest.change->kind != ChangeKind::put) return;  // already gone
    if (newest.batch == open_ordinal_) {
      // The store never sees this version; an older one was accounted for when it was replaced.
      open_->rows_delta.remove(hash(newest.change->row));
      record(without_value(ChangeKind::erase, bucket, id));
      return;
    }
  }
  record(without_value(ChangeKind::discard, bucket, id));
}

Changes Tail::finish_entry(base::EntryId id) {
  ASSERT(id.index == open_->applied.index.next());
  ASSERT(id.term >= open_->applied.term);
  open_->applied = id;
  open_->state = state_;
  const Changes changes{effect_.value(), state_};
  effect_ = base::Digest();
  entry_is_open_ = false;
  return changes;
}

void Tail::record(Change change) {
  open_->bytes += bytes_of(change);
  Rows& of_bucket = rows(change.row.bucket);
  // New rows of `key` come in order, at the end.
  const auto row = of_bucket.try_emplace(of_bucket.end(), change.row.id);
  Newest& newest = row->second;
  const bool is_new = newest.change == nullptr;
  // A discard must reach the store: only there is the hash of the row that goes.
  if (!is_new && newest.batch == open_ordinal_ && newest.change->kind != ChangeKind::discard) {
    open_->bytes -= bytes_of(*newest.change);
    *newest.change = std::move(change);
    return;
  }
  if (change.kind == ChangeKind::discard && neighbour_rows_ > 1 && has_open_neighbour(of_bucket, row)) ++open_->neighbour_count;
  open_->changes.push_back(std::move(change));
  newest = {&open_->changes.back(), open_ordinal_};
}

bool Tail::has_open_neighbour(const Rows& of_bucket, Rows::const_iterator row) const {
  const auto is_neighbour = [&](Rows::const_iterator other) {
    return other->second.batch == open_ordinal_ && other->first / neighbour_rows_ == row->first / neighbour_rows_;
  };
  return (row != of_bucket.begin() && is_neighbour(std::prev(row))) || (std::next(row) != of_bucket.end() && is_neighbour(std::next(row)));
}

const Change* Tail::find(Bucket bucket, std::uint64_t id) const {
  const auto found = rows(bucket).find(id);
  return found == rows(bucket).end() ? nullptr : found->second.change;
}

const Change* Tail::find_at_or_after(Bucket bucket, std::uint64_t from) const {
  const auto found = rows(bucket).lower_bound(from);
  return found == rows(bucket).end() ? nullptr : found->second.change;
}

// Thousands of batches may wait for disk space.
std::optional<std::string_view> Tail::find_appended(std::uint64_t id) const {
  if (open_->appended.covers(id)) return open_->appended.find(id);
  const auto batch = std::ranges::partition_point(sealed_, [id](const std::unique_ptr<Batch>& one) { return one->appended_end <= id; });
  return batch != sealed_.end() ? (*batch)->appended.find(id) : std::nullopt;
}

std::optional<RowView> Tail::find_appended_at_or_after(std::uint64_t from) const {
  for (const std::unique_ptr<Batch>& batch : sealed_) {
    if (const std::optional<RowView> row = batch->appended.find_at_or_after(from)) return row;
  }
  return open_->appended.find_at_or_after(from);
}

bool Tail::open_is_empty() const { return open_->changes.empty() && open_->applied == sealed_through_; }

void Tail::seal() {
  ASSERT(!entry_is_open_);
  ASSERT(!open_is_empty());
  const base::EntryId applied = open_->applied;
  open_->appended_end = std::max(open_->appended.end_id(), sealed_.empty() ? 0 : sealed_.back()->appended_end);
  sealed_bytes_ += open_->written_bytes();
  sealed_memory_bytes_ += open_->memory_bytes();
  sealed_.push_back(std::move(open_));
  begin_batch(applied);
}

bool Tail::forget_some(std::uint64_t changes_max) {
  ASSERT(has_sealed());
  const std::deque<Change>& changes = sealed_.front()->changes;
  for (; forgotten_ < changes.size(); ++forgotten_) {
    if (changes_max-- == 0) return false;
    const Change& change = changes[forgotten_];
    Rows& of_bucket = rows(change.row.bucket);
    const bool is_first = !of_bucket.empty() && of_bucket.begin()->first == change.row.id;  // as most new rows are
    const auto found = is_first ? of_bucket.begin() : of_bucket.find(change.row.id);
    if (found != of_bucket.end() && found->second.change == &change) of_bucket.erase(found);
  }
  return true;
}

std::unique_ptr<Batch> Tail::take_oldest() {
  const bool is_forgotten = forget_some(std::numeric_limits<std::uint64_t>::max());
  ASSERT(is_forgotten);
  forgotten_ = 0;
  std::unique_ptr<Batch> batch = std::move(sealed_.front());
  sealed_.pop_front();
  ASSERT(sealed_bytes_ >= batch->written_bytes());
  sealed_bytes_ -= batch->written_bytes();
  sealed_memory_bytes_ -= batch->memory_bytes();
  return batch;
}

}  // namespace sqlite
