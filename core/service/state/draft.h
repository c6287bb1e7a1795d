// core/service/state/draft.h: changes on top of the applied rows, which only their author sees.
//
// The changes form one queue:
//
//   oldest | of outcomes that are in the log | committed, of the open entry | the open transaction | newest
//            '-- drop_applied() takes these                                   '-- roll_back() takes these
//
// Invariants:
//   - The applied rows change only by this draft's oldest changes, and drop_applied() follows each time. Otherwise it must be empty.
//   - The hash table has the newest change of each key. Only tables that are scanned also have an ordered set, of the keys that the
//     changes have created, because ordering all of them would cost a leader half as much again.
//   - A put searches the applied keys only if its table is *counted*, which the first size() or seek() on its changes makes it.
#pragma once

#include <cstdint>  // Debian 12's Abseil needs it, and does not include it

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_set.h>

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/service/state/table_keys.h"
#include "storage/sqlite/recent_rows.h"

namespace service::inline lockstep_internal {

class Tables;
using sqlite::ReadKind;

class Draft final : public TableKeys {
 public:
  struct Change {
    std::string_view key() const { return {row.data() + row.size() - value_size - key_size, key_size}; }
    std::string_view value() const { return {row.data() + row.size() - value_size, value_size}; }

    std::string row;  // as the store has it; without a value unless it is a put
    std::size_t key_size = 0;
    std::size_t value_size = 0;
    std::size_t hash = 0;        // of the table and the key
    Change* previous = nullptr;  // of the same key; valid only in the open transaction
    std::uint32_t table = 0;
    bool is_put = false;
    bool is_cached = false;               // the applied row was in the cache when the key's first change was made
    bool is_newest = true;                // of its key
    mutable std::optional<bool> existed;  // the key, before this change; nullopt: as in the applied table, which is not counted
  };

  // `tables` outlives it.
  explicit Draft(Tables& tables) : applied_(tables) {}
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  // TableKeys
  std::size_t table_count() const override;
  const std::string& name(TableId table) const override;
  std::optional<TableId> find(std::string_view name) const override;
  std::size_t size(TableId table) const override;
  bool contains(TableId table, std::string_view key) const override;
  std::optional<std::string> seek(TableId table, std::string_view key, lockstep::detail::Seek where) const override;

  const Tables& applied() const { return applied_; }
  // These two are as in Tables.
  base::Result<std::optional<std::string_view>> get(TableId table, std::string_view key, ReadKind kind = ReadKind::scan,
                                                    bool may_wait = true);
  void reserve_for(TableId table, std::string_view key);
  void put(TableId table, std::string_view key, std::string_view value) { add(table, key, value, true); }
  // Returns false, and adds no change, if there is no such row.
  bool erase(TableId table, std::string_view key);

  // --- the open transaction ---
  auto open_changes() const { return std::ranges::subrange(changes_.end() - static_cast<std::ptrdiff_t>(open_count_), changes_.end()); }
  // The rows that it adds to the tables below `end`, minus those that it erases.
  std::int64_t growth(TableId end) const;
  // Returns the bytes of keys and values that it adds to the tables that `counts` selects, or 0 if they do not grow. It reads replaced
  // rows, but only until they outweigh the new ones. It fails only on a disk error.
  // Each new byte counts `weight` times.
  base::Result<std::size_t> added_bytes(const std::function<bool(TableId)>& counts, std::size_t weight = 1);
  // The bytes of keys and values that it puts into those tables, whatever they replace.
  std::size_t written_bytes(const std::function<bool(TableId)>& counts) const;
  void roll_back();
  void commit() { open_count_ = 0; }
  // Extends it to the last `count` changes. Requires: drop_applied() was not called since the first of them.
  void reopen(std::size_t count);

  // --- the queue ---
  const std::deque<Change>& changes() const { return changes_; }
  // The size of all their rows, and an estimate of the memory that they need.
  std::size_t row_bytes() const { return row_bytes_; }
  std::size_t memory_bytes() const { return row_bytes_ + 2 * sizeof(Change) * changes_.size(); }
  // The applied rows now have the oldest change. Requires: it is committed.
  void drop_applied();
  void clear();

  void check_invariants() const;

 private:
  struct Table {
    std::size_t change_count = 0;
    mutable bool is_counted = false;
    mutable std::int64_t added_count = 0;  // if it is counted: its size, minus that of the applied table
    // These fields only make seek() faster.
    mutable bool is_scanned = false;
    // If it is scanned: the keys that changes have created, and perhaps others whose newest change is a put.
    mutable absl::btree_set<std::string, std::less<>> created;
    // Forward and backward: from an applied key that is erased here, to the first applied key beyond it that was not. Without these, a
    // handler that erases the first row again and again would take quadratic time. A key in between that exists again is in `created`.
    mutable std::array<absl::btree_map<std::string, std::optional<std::string>>, 2> jumps;
  };
  struct Wanted {
    Wanted(TableId its_table, std::string_view its_key);
    std::size_t hash;
    TableId table;
    std::string_view key;
  };
  struct Slot {
    mutable Change* change;
  };
  struct Hash {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): Abseil's name
    std::size_t operator()(const Slot& slot) const { return slot.change->hash; }
    std::size_t operator()(const Wanted& wanted) const { return wanted.hash; }
  };
  struct Equal {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): Abseil's name
    bool operator()(const Slot& slot, const Slot& other) const { return slot.change == other.change; }
    bool operator()(const Slot& slot, const Wanted& wanted) const {
      return slot.change->hash == wanted.hash && slot.change->table == wanted.table && slot.change->key() == wanted.key;
    }
  };

  bool has_changes(TableId table) const { return table < tables_.size() && tables_[table].change_count > 0; }
  // Returns null if the key has no change.
  const Change* newest(TableId table, std::string_view key) const;
  void add(TableId table, std::string_view key, std::string_view value, bool is_put);
  void forget(const Change& change);
  // These two require that the change is not applied yet, unless its table is counted.
  bool has_existed(const Change& change) const;
  int added_count_of(const Change& change) const { return static_cast<int>(change.is_put) - static_cast<int>(has_existed(change)); }
  void count(const Change& change) const;
  void begin_counting(TableId table) const;
  void begin_scans(TableId table) const;
  std::optional<std::string> seek_created(TableId table, std::string_view key, lockstep::detail::Seek where) const;
  std::optional<std::string> seek_applied(TableId table, std::string_view key, lockstep::detail::Seek where) const;

  Tables& applied_;
  std::deque<Change> changes_;
  std::size_t open_count_ = 0;  // the last ones
  std::size_t row_bytes_ = 0;
  absl::flat_hash_set<Slot, Hash, Equal> newest_;  // nothing iterates over it, because its order differs between processes
  std::vector<Table> tables_;                      // those beyond its end have no changes
};

}  // namespace service
