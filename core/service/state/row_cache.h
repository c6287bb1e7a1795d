// core/service/state/row_cache.h: the values of recently read rows, by table and key. A put updates its row here, so that a row which is read
// and written again and again needs neither the index of keys nor the store.
//
// It evicts in the order of arrival, but a row that was found since its last turn goes to the end of the queue instead (CLOCK).
#pragma once

#include <cstdint>  // Debian 12's Abseil needs it, and does not include it

#include <absl/container/flat_hash_set.h>

#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/intrusive_list.h"
#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

using lockstep::detail::TableId;

// Its key and its value follow it in the same allocation, which saves a miss of the processor's cache for each read.
class CachedRow : public base::ListNode<CachedRow> {
 public:
  TableId table() const { return table_; }
  // The views live until the row changes or leaves the cache.
  std::string_view key() const { return {bytes(), key_size_}; }
  std::string_view value() const { return {bytes() + key_size_, value_size_}; }

  // Whether the value still has the checksum with which it was cached.
  bool is_intact() const { return checksum_ == current_checksum(); }

  // The index of keys still has an earlier ID in the place of this one.
  bool is_ahead_of_index() const { return is_ahead_; }

  std::uint64_t id = 0;  // of the store's row with this value

 private:
  friend class RowCache;
  char* bytes() { return reinterpret_cast<char*>(this + 1); }
  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
  std::uint16_t current_checksum() const { return static_cast<std::uint16_t>(base::hash64(value())); }

  bool is_ahead_ = false;
  bool was_found_ = false;
  std::uint16_t checksum_ = 0;
  std::uint32_t table_ = 0;
  std::uint32_t key_size_ = 0;
  std::uint32_t value_size_ = 0;
};

class RowCache {
 public:
  // Returns null if the row is not cached. peek() does not count as a use.
  CachedRow* find(TableId table, std::string_view key);
  CachedRow* peek(TableId table, std::string_view key) const;

  // Makes the processor load what peek() will read for these keys, so that its waits for memory overlap.
  struct Key {
    TableId table = 0;
    std::string_view key;
  };
  static constexpr std::size_t kPrefetchedMax = 32;
  void prefetch(std::span<const Key> keys) const;

  // The key and the value have less than 4 GiB each. set_value() may move the row, and returns it.
  CachedRow& add(TableId table, std::string_view key, std::string_view value);
  CachedRow& set_value(CachedRow& row, std::string_view value);
  void set_ahead_of_index(CachedRow& row, bool is_ahead) {
    ahead_count_ = ahead_count_ + (is_ahead ? 1 : 0) - (row.is_ahead_ ? 1 : 0);
    row.is_ahead_ = is_ahead;
  }
  // Requires: it is not empty.
  CachedRow& next_to_evict();
  void erase(CachedRow& row);
  // Returns the first row of the queue, which becomes its last. Requires: it is not empty.
  CachedRow& next_in_circle();

  bool has_rows(TableId table) const { return table < row_counts_.size() && row_counts_[table] > 0; }
  std::uint64_t row_count() const { return row_count_; }
  bool has_rows_ahead_of_index() const { return ahead_count_ > 0; }
  // An estimate, with the hash tables and the allocator's rounding.
  std::uint64_t memory_bytes() const { return bytes_; }

 private:
  struct Free {
    void operator()(CachedRow* row) const;
  };
  using OwnedRow = std::unique_ptr<CachedRow, Free>;
  // A slot has its hash, so that a table grows without reading the rows.
  struct Slot {
    std::size_t hash = 0;
    mutable OwnedRow row;
  };
  struct Wanted {
    Wanted(TableId its_table, std::string_view its_key);
    std::size_t hash;
    TableId table;
    std::string_view key;
  };
  struct AnyWithHash {
    std::size_t hash = 0;
  };
  struct Hash {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): Abseil's name
    std::size_t operator()(const auto& one) const { return one.hash; }
  };
  struct Equal {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): Abseil's name
    bool operator()(const Slot& slot, const Slot& other) const { return slot.row == other.row; }
    bool operator()(const Slot& slot, const AnyWithHash& any) const { return slot.hash == any.hash; }
    bool operator()(const Slot& slot, const Wanted& wanted) const {
      if (slot.hash != wanted.hash) return false;
      __builtin_prefetch(slot.row->key().data() + sizeof(CachedRow));  // a small row lies in two lines
      return slot.row->table() == wanted.table && slot.row->key() == wanted.key;
    }
  };
  // Nothing iterates over it, because its order differs between processes.
  using Slots = absl::flat_hash_set<Slot, Hash, Equal>;

  static std::size_t shard_of(std::size_t hash);
  OwnedRow make_row(TableId table, std::string_view key, std::string_view value);

  std::array<Slots, 256> shards_;          // one hash table of millions of rows would need too long a turn to grow
  std::vector<std::uint64_t> row_counts_;  // by table; one that is never read needs no search here
  base::IntrusiveList<CachedRow> queue_;   // all rows; the first is evicted next
  std::uint64_t row_count_ = 0;
  std::uint64_t ahead_count_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace service
