// core/service/state/tables.h: the applied rows of a service's tables, and an index of their keys in memory.
//
// Each put appends a row to the store, and never rewrites one. The row that it supersedes becomes garbage, which later writes delete in the
// order of the row IDs. So a page of SQLite's is read and written once for several deletions, not once for each write to a random key.
//
// Deleting any other row costs a whole page, which is worth it only for a large row, and costs nothing for one in the store's open
// batch. So a key may have several garbage rows. Erasing the key deletes them all, and of the rows with the same key the last one counts.
// Members may delete garbage at different times, because deletions are not part of the state hash.
//
// The rows of a dropped table, and those of an entry that erases more than the disk can delete at once, get a tombstone (tombstones.h).
//
// Invariants:
//   - The index has exactly the keys that exist.
//   - A cached row has its key's value and newest ID. The index has that ID too, unless the row is ahead of the index.
//   - The other IDs in the index are garbage, or have been deleted or killed.
//   - Each row in the store is its key's newest, or garbage, or obsolete within an entry, or dead.
#pragma once

#include <absl/container/btree_map.h>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/key_cursor.h"
#include "core/base/key_sorter.h"
#include "core/base/result.h"
#include "core/service/state/dead_rows.h"
#include "core/service/state/row_cache.h"
#include "core/service/state/row_format.h"
#include "core/service/state/row_ids.h"
#include "core/service/state/row_set.h"
#include "core/service/state/table_keys.h"
#include "core/service/state/tombstones.h"
#include "io/slice.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/recent_rows.h"

namespace service::inline lockstep_internal {

using sqlite::ReadKind;

class Tables final : public TableKeys {
 public:
  // The tables get their IDs in this order. Tables that exist only in the store get later ones. `options` are the backend's. A row above
  // `small_row_bytes_max` is deleted as soon as it is superseded.
  Tables(sqlite::Backend& backend, const std::vector<std::string>& names, sqlite::BackendOptions options, std::size_t small_row_bytes_max);

  // Call it while the store opens, for each row of the bucket `key` in order. Returns false if the row is not a table's.
  bool load(const sqlite::RowView& row);
  // Call it after the last load(), and before any other function. Returns false if a key has too many rows.
  bool finish_loading();
  // Call it once all members can read a store with more than two rows for a key.
  void allow_several_garbage_rows() { rows_per_key_max_ = kRowsPerKeyMax; }
  // No tombstone kills this table's rows, so load() sees none that was erased.
  void delete_at_once(TableId table) { tables_[table].deletes_at_once = true; }

  // TableKeys
  std::size_t table_count() const override { return tables_.size(); }
  const std::string& name(TableId table) const override { return tables_[table].name; }
  std::optional<TableId> find(std::string_view name) const override;
  std::size_t size(TableId table) const override { return tables_[table].keys.size(); }
  bool contains(TableId table, std::string_view key) const override { return tables_[table].keys.find(key).has_value(); }
  std::optional<std::string> seek(TableId table, std::string_view key, lockstep::detail::Seek where) const override;

  TableId find_or_add(std::string_view name);
  std::uint64_t row_count() const { return row_count_; }
  std::uint64_t key_memory_bytes() const;
  const RowCache& cache() const { return *cache_; }

  // A view is valid until the next call. An error is the disk's. Unless `may_wait`, it fails as `unavailable` instead of waiting for that.
  base::Result<std::optional<std::string_view>> get(TableId table, std::string_view key, ReadKind kind = ReadKind::scan,
                                                    bool may_wait = true);
  // Returns the ID of the row with the key's value, or nullopt if the key does not exist.
  std::optional<std::uint64_t> newest_row(TableId table, std::string_view key) const;
  // Allocates what get() needs for a large row. If that throws, nothing has changed.
  void reserve_for(TableId table, std::string_view key) {
    if (!large_rows_.empty()) reserve_if_large(table, key);
  }
  // The size of the stored row if it exceeds `small_row_bytes_max`, without reading it.
  std::optional<std::size_t> size_if_large(TableId table, std::string_view key) const;

  // These prepare a snapshot. While the first is set, no further row gets ahead of the index. The second returns true once none is.
  void keep_index_exact(bool keeps) { keeps_index_exact_ = keeps; }
  bool make_index_exact(io::Slice slice);
  // Returns the keys of the tables below `end`, for another thread. Requires: the index is exact.
  std::vector<base::KeyMap> snapshot_keys(TableId end);
  // Grows by the memory that only snapshots can still use.
  std::uint64_t unshared_bytes() const;

  // The ID of the next change. The store records it, because the highest row may be erased.
  std::uint64_t next_row() const { return next_row_; }
  void set_next_row(std::uint64_t row) { next_row_ = row; }

  // Call these within an entry. Both return whether the key has existed. `row` is the encoding of `parts`. With `caches`, the row enters
  // the cache as if it had been read.
  bool put(TableId table, const RowParts& parts, std::string_view row, bool caches);
  bool erase(TableId table, std::string_view key);
  // Takes the next ID for a tombstone, whether or not this member will need one. Call it after the entry's last change.
  void allow_tombstone() { tombstone_row_ = next_row_++; }
  // Deletes the rows that changes have made obsolete. The entry must have put a row already: otherwise the store could make a deletion
  // durable without the entry that caused it.
  void delete_obsolete_rows();

  // These drop a table, also within an entry that has put a row. The first takes one step, and returns false once the cache has no row of
  // the table. Call the second for each of the table's deadlines, and the third last.
  bool evict_some_of(TableId table);
  void kill(TableId table, std::string_view key);
  void drop(TableId table, bool with_deadlines);

  // These two work at any time. Each takes one step towards deleting a row, and returns false if there is none.
  bool free_dead_row();
  bool free_garbage_row();
  const DeadRows& dead_rows() const { return dead_; }

  // These assert the invariants for the counts, and for one key. They read no disk.
  void check_invariants() const;
  void check_key(TableId table, std::string_view key) const;

 private:
  struct Table {
    std::string name;
    base::KeyMap keys{};                    // to encoded RowIds, of which the superseded ones may be deleted by now
    mutable base::KeyMap::Cursor cursor{};  // at the last key that seek() has found
    // Each table limits its own, or the many small rows of one would allow as many large garbage rows in another.
    RowSet garbage{};
    std::uint64_t swept_to = 0;
    bool deletes_at_once = false;
  };

  bool may_cache(std::string_view key, std::string_view value) const { return key.size() + value.size() <= options_.recent_value_bytes; }
  void reserve_if_large(TableId table, std::string_view key);
  void evict_excess(ReadKind kind);
  void evict(CachedRow& row);
  void catch_up_index(CachedRow& row);
  bool remove(TableId table, std::string_view key);
  void kill_obsolete_rows(std::uint64_t tombstone);
  void discard(std::uint64_t row);
  bool put_in_index(TableId table, std::string_view key, std::uint64_t id, const CachedRow* cached);
  void supersede(Table& table, std::string_view encoded, const CachedRow* cached, RowIds* kept);
  void sweep(Table& table);
  void note_size(std::uint64_t row, std::size_t bytes);

  sqlite::Backend& backend_;
  const sqlite::BackendOptions options_;
  const std::size_t small_row_bytes_max_;
  std::unique_ptr<RowCache> cache_;  // not null; the pointer lets the tables move
  sqlite::GrowingLimit cache_limit_{options_};
  std::size_t rows_per_key_max_ = 2;
  bool keeps_index_exact_ = false;
  std::uint64_t dropped_key_bytes_ = 0;  // the part of unshared_bytes() that dropped tables have
  std::vector<Table> tables_;
  base::KeySorter loaded_;  // while the store opens; each key begins with its table's ID as a varint
  std::string loaded_key_;
  Tombstones loaded_tombstones_;
  std::uint64_t row_count_ = 0;  // the number of rows in all tables
  std::uint64_t next_row_ = 1;
  absl::btree_map<std::uint64_t, std::size_t> large_rows_;  // the sizes of the large rows in the store, by ID
  std::vector<std::uint64_t> obsolete_;                     // rows that delete_obsolete_rows() must delete
  std::vector<std::uint64_t> obsolete_at_once_;             // likewise, and without a tombstone
  std::optional<std::uint64_t> tombstone_row_;              // the ID that this entry has for one
  DeadRows dead_;
};

}  // namespace service
