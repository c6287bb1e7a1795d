// core/service/state/tables.h: the rows of a service's tables: an index of their keys in memory, and one open transaction.
//
// Each put appends a row to the store, and never rewrites one. The row that it supersedes becomes garbage, which later writes delete in the
// order of the row IDs. So a page of SQLite's is read and written once for several deletions, not once for each write to a random key.
//
// Deleting any other row costs a whole page, which is worth it only for a large row, or for one whose page is still being written. So a key
// may have several garbage rows. Erasing the key deletes them all, so no tombstones are needed, and of the rows with the same key the last
// one counts. Members may delete garbage at different times, because deletions are not part of the state hash.
#pragma once

#include <absl/container/btree_map.h>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/key_map.h"
#include "core/base/key_sorter.h"
#include "core/base/result.h"
#include "core/service/state/row_ids.h"
#include "core/service/state/row_set.h"
#include "lockstep/definition.h"
#include "storage/sqlite/backend.h"

namespace service::inline lockstep_internal {

using lockstep::detail::TableId;

struct RowParts {
  std::string_view table;
  std::string_view key;
  std::string_view value;
};

std::string encode_row(const RowParts& parts);
// Splits the value of a row of the bucket `key`. nullopt: it is not a table's row.
std::optional<RowParts> decode_row(std::string_view row);
// Whether a row of the bucket `key` has the form of a table's row.
bool is_table_row(const sqlite::RowView& row);
// The value in such a row, for sqlite::BackendOptions.
std::string_view bulk_of(std::string_view row);
// How many of the newest rows have probably not reached SQLite.
std::uint64_t recent_row_count(const sqlite::BackendOptions& options);

class Tables {
 public:
  // The tables get their IDs in this order. Tables that exist only in the store get later ones. The last `recent_row_count` rows are
  // deleted as soon as they are superseded.
  Tables(sqlite::Backend& backend, const std::vector<std::string>& names, std::uint64_t recent_row_count, std::size_t small_row_bytes_max);

  // Call it while the store opens, for each row of the bucket `key` in order. Returns false if the row is not a table's.
  bool load(const sqlite::RowView& row);
  // Call it after the last load(), and before any other function. Returns false if a key has too many rows.
  bool finish_loading();
  // Call it once all members can read a store with more than two rows for a key.
  void allow_several_garbage_rows() { rows_per_key_max_ = kRowsPerKeyMax; }

  std::size_t table_count() const { return tables_.size(); }
  const std::string& name(TableId table) const { return tables_[table].name; }
  std::optional<TableId> find(std::string_view name) const;
  TableId find_or_add(std::string_view name);
  std::uint64_t row_count() const { return row_count_; }
  std::uint64_t key_memory_bytes() const;

  // Reads see the open transaction. A view is valid until the next call.
  std::size_t size(TableId table) const { return tables_[table].keys.size(); }
  bool contains(TableId table, std::string_view key) const { return tables_[table].keys.find(key).has_value(); }
  std::optional<std::string> seek(TableId table, std::string_view key, lockstep::detail::Seek where) const;
  // An error is the disk's.
  base::Result<std::optional<std::string_view>> get(TableId table, std::string_view key);
  // The size of the stored row if it exceeds `small_row_bytes_max`, without reading it. Requires: the open transaction has no changes.
  std::optional<std::size_t> size_if_large(TableId table, std::string_view key) const;

  // The ID of the next row. The store records it, because the highest row may be erased.
  std::uint64_t next_row() const { return next_row_; }
  void set_next_row(std::uint64_t row) { next_row_ = row; }

  void put(TableId table, std::string_view key, std::string_view value);
  bool erase(TableId table, std::string_view key);
  // The rows that the open transaction adds to the tables below `end`, minus those that it erases.
  std::int64_t growth(TableId end) const;
  // Returns the bytes of keys and values that the open transaction adds to the tables that `counts` selects, or 0 if they do not grow. It
  // reads replaced rows, but only until they outweigh the new ones. It fails only on a disk error.
  base::Result<std::size_t> added_bytes(const std::function<bool(TableId)>& counts);
  // An estimate of the memory that the open transaction holds.
  std::size_t changed_bytes() const;
  void roll_back();
  // Calls `visit(table, key, value, hash)` for each change, and passes the new rows to the store. Call it within an entry.
  template <typename Visit>
  void commit(const Visit& visit) {
    for (const Change& change : changes_) {
      const RowParts row = *decode_row(change.row);
      const std::optional<std::string_view> value = change.is_put() ? std::optional(row.value) : std::nullopt;
      visit(change.table, row.key, value, base::hash64(change.row, change.is_put() ? 0 : 1));
    }
    commit();
  }
  // Deletes the rows that commits have made obsolete. The entry must have put a row already: otherwise the store could make a deletion
  // durable without the entry that caused it.
  void delete_obsolete_rows();

 private:
  struct Table {
    std::string name;
    base::KeyMap keys{};  // to encoded RowIds, of which the superseded ones may be deleted by now
    // Each table limits its own, or the many small rows of one would allow as many large garbage rows in another.
    RowSet garbage{};
    std::uint64_t swept_to = 0;
  };
  struct Change {
    TableId table = 0;
    std::string row;  // without a value unless it is a put
    RowIds before;    // none of them is deleted
    RowIds after;

    bool is_put() const { return !after.is_empty(); }
  };

  static std::string_view key_of(const Change& change);
  // Returns nullopt if the key does not exist.
  std::optional<std::uint64_t> newest_row(TableId table, std::string_view key) const;
  base::Result<std::string_view> value_in(std::uint64_t id, TableId table, std::string_view key);
  RowIds undeleted_rows(TableId table, std::string_view encoded) const;
  RowIds rows_after_put(const RowIds& before) const;
  void commit();
  void release_rows(const Change& change);
  void sweep(Table& table);
  void note_size(std::uint64_t row, std::size_t bytes);

  sqlite::Backend& backend_;
  const std::uint64_t recent_row_count_;
  const std::size_t small_row_bytes_max_;
  std::size_t rows_per_key_max_ = 2;
  std::vector<Table> tables_;
  base::KeySorter loaded_;  // while the store opens; each key begins with its table's ID as a varint
  std::string loaded_key_;
  std::uint64_t row_count_ = 0;  // the number of rows in all tables
  std::uint64_t next_row_ = 1;
  std::vector<Change> changes_;                             // the one at position i has the row ID next_row_ + i
  absl::btree_map<std::uint64_t, std::size_t> large_rows_;  // the sizes of the large rows in the store, by ID
  std::vector<std::uint64_t> obsolete_;                     // rows that delete_obsolete_rows() must delete
};

}  // namespace service
