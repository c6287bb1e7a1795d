#include "core/service/state/row_cache.h"

#include <absl/hash/hash.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <limits>
#include <new>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"

namespace service::inline lockstep_internal {

namespace {

// Allocators round up to this, so a value may often grow in place.
std::size_t allocated_size(std::size_t key_size, std::size_t value_size) {
  constexpr std::size_t kStep = 16;
  return (sizeof(CachedRow) + key_size + value_size + kStep - 1) / kStep * kStep;
}

std::uint64_t estimated_bytes(const CachedRow& row) {
  constexpr std::uint64_t kSlotBytes = 32;
  const std::uint64_t bytes = allocated_size(row.key().size(), row.value().size());
  return kSlotBytes + bytes + bytes / 8;
}

}  // namespace

// Abseil seeds the hash of its own view in each process, so that clients cannot choose keys that collide.
RowCache::Wanted::Wanted(TableId its_table, std::string_view its_key)
    : hash(base::mix64(absl::Hash<absl::string_view>()({its_key.data(), its_key.size()}), its_table)), table(its_table), key(its_key) {}

// A hash table uses the lower bits.
std::size_t RowCache::shard_of(std::size_t hash) { return hash >> (std::numeric_limits<std::size_t>::digits - 8); }

void RowCache::Free::operator()(CachedRow* row) const {
  row->~CachedRow();
  ::operator delete(row);
}

CachedRow* RowCache::peek(TableId table, std::string_view key) const {
  if (!has_rows(table)) return nullptr;
  const Wanted wanted(table, key);
  const Slots& slots = shards_[shard_of(wanted.hash)];
  const auto found = slots.find(wanted);
  return found == slots.end() ? nullptr : found->row.get();
}

// A row's address is known only once its slot has arrived, so this takes two passes.
void RowCache::prefetch(std::span<const Key> keys) const {
  ASSERT(keys.size() <= kPrefetchedMax);
  std::array<AnyWithHash, kPrefetchedMax> hashes;
  std::size_t count = 0;
  for (const Key& one : keys) {
    if (!has_rows(one.table)) continue;
    const AnyWithHash any = hashes[count++] = {Wanted(one.table, one.key).hash};
    shards_[shard_of(any.hash)].prefetch(any);
  }
  for (const AnyWithHash& any : std::span(hashes).first(count)) {
    const Slots& slots = shards_[shard_of(any.hash)];
    const auto found = slots.find(any);
    if (found == slots.end()) continue;
    __builtin_prefetch(found->row.get());
    __builtin_prefetch(found->row->bytes() + sizeof(CachedRow));  // a small row lies in two lines
  }
}

CachedRow* RowCache::find(TableId table, std::string_view key) {
  CachedRow* const row = peek(table, key);
  if (row != nullptr) row->was_found_ = true;
  return row;
}

RowCache::OwnedRow RowCache::make_row(TableId table, std::string_view key, std::string_view value) {
  ASSERT(key.size() + value.size() <= UINT32_MAX);
  OwnedRow row(new (::operator new(allocated_size(key.size(), value.size()))) CachedRow);
  row->table_ = static_cast<std::uint32_t>(table);
  row->key_size_ = static_cast<std::uint32_t>(key.size());
  row->value_size_ = static_cast<std::uint32_t>(value.size());
  std::ranges::copy(value, std::ranges::copy(key, row->bytes()).out);
  row->checksum_ = row->current_checksum();
  bytes_ += estimated_bytes(*row);
  queue_.push_back(*row);
  return row;
}

CachedRow& RowCache::add(TableId table, std::string_view key, std::string_view value) {
  DASSERT(peek(table, key) == nullptr);
  if (table >= row_counts_.size()) row_counts_.resize(table + 1);
  ++row_counts_[table];
  ++row_count_;
  const Wanted wanted(table, key);
  return *shards_[shard_of(wanted.hash)].insert(Slot{wanted.hash, make_row(table, key, value)}).first->row;
}

CachedRow& RowCache::set_value(CachedRow& row, std::string_view value) {
  if (allocated_size(row.key_size_, value.size()) == allocated_size(row.key_size_, row.value_size_)) {
    row.value_size_ = static_cast<std::uint32_t>(value.size());
    std::ranges::copy(value, row.bytes() + row.key_size_);
    row.checksum_ = row.current_checksum();
    return row;
  }
  OwnedRow moved = make_row(row.table_, row.key(), value);
  moved->id = row.id;
  moved->is_ahead_ = row.is_ahead_;
  moved->was_found_ = row.was_found_;
  bytes_ -= estimated_bytes(row);
  const Wanted wanted(row.table_, row.key());
  OwnedRow& slot = shards_[shard_of(wanted.hash)].find(wanted)->row;
  slot = std::move(moved);
  return *slot;
}

// If all rows have been found, an unlimited search would visit every one of them in a single turn.
CachedRow& RowCache::next_to_evict() {
  constexpr int kSecondChancesMax = 8;
  for (int left = kSecondChancesMax; left > 0 && std::exchange(queue_.front().was_found_, false); --left)
    queue_.push_back(queue_.pop_front());
  return queue_.front();
}

CachedRow& RowCache::next_in_circle() {
  CachedRow& row = queue_.pop_front();
  queue_.push_back(row);
  return row;
}

void RowCache::erase(CachedRow& row) {
  set_ahead_of_index(row, false);
  --row_counts_[row.table_];
  --row_count_;
  bytes_ -= estimated_bytes(row);
  const Wanted wanted(row.table_, row.key());
  Slots& slots = shards_[shard_of(wanted.hash)];
  const auto slot = slots.find(wanted);
  ASSERT(slot != slots.end());
  slots.erase(slot);
}

}  // namespace service
