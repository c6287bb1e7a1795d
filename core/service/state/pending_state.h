// core/service/state/pending_state.h: the state as it will be once a leader's own outcomes are applied. Only its evaluations see it.
//
// Invariants:
//   - Its entries are consecutive and of one term, and the first is the next one to apply. So it is the applied state with exactly the
//     effects of these entries.
//   - Only the last of them can change the schema or the version, or drop a table.
//
// It belongs to one store, so a snapshot drops it. A crash loses it, with the log lines and metric samples of its entries.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/service/evolution/row_check.h"
#include "core/service/state/draft.h"
#include "core/service/state/header.h"
#include "lockstep/context.h"

namespace service::inline lockstep_internal {

struct SchemaInUse {
  std::optional<StoredSchema> stored;
  RowCheck row_check;
};

// What only the member that has evaluated an entry does, once that is applied.
struct EntryReports {
  std::vector<lockstep::detail::Effects::Line> lines;
  std::vector<lockstep::detail::Effects::Sample> samples;
  std::size_t refused_bytes = 0;  // not 0: it has refused a write, because it has no room for so many bytes
};

class PendingState {
 public:
  // `tables` outlives it. `keys` is the table of idempotency keys.
  PendingState(Tables& tables, TableId keys) : rows_(tables), key_table_(keys) {}

  bool is_empty() const { return entries_.empty(); }
  // Whether an entry with this ID may be evaluated on it. Requires: !is_empty().
  bool is_followed_by(base::EntryId next) const;
  bool begins_with(base::EntryId id) const { return !is_empty() && entries_.front().id == id; }

  // --- within an evaluation ---
  void begin_entry(const Header& applied);
  Draft& rows() { return rows_; }
  const Draft& rows() const { return rows_; }
  Header& header() { return header_; }
  // Returns null unless the open entry has changed the schema.
  const SchemaInUse* schema() const { return schema_ ? &*schema_ : nullptr; }
  void use_schema(SchemaInUse schema) { schema_ = std::move(schema); }
  // The newest expiry with which a pending change has stored this idempotency key. A later one may have erased it.
  std::optional<lockstep::Time> expiry_of_key(std::uint64_t id) const;
  // Makes the open transaction a part of the open entry.
  void commit(bool tracks_erased_keys);
  // The changes of the open entry, and the size of their rows.
  auto entry_changes() const { return rows_.changes() | std::views::drop(earlier_count_); }
  std::size_t entry_bytes() const { return rows_.row_bytes() - earlier_bytes_; }
  // Makes all changes of the open entry its open transaction.
  void reopen_entry() { rows_.reopen(rows_.changes().size() - earlier_count_); }
  // Drops them, and the entry's schema. `before` is the header that it began with.
  void roll_back_entry(const Header& before);
  // With `is_last`, no other entry may follow until this one is applied.
  void end_entry(base::EntryId id, bool is_last, EntryReports reports);

  // The applied state now has the first entry.
  EntryReports drop_applied();
  void clear();

 private:
  struct Entry {
    base::EntryId id;
    std::size_t change_count = 0;
    bool is_last = false;
    EntryReports reports;
  };

  Draft rows_;
  const TableId key_table_;
  Header header_;  // its `next_row` and `changes` are stale, because only applying an entry decides those
  std::optional<SchemaInUse> schema_;
  absl::btree_map<std::uint64_t, lockstep::Time> key_expiries_;  // by ID
  std::deque<Entry> entries_;
  std::size_t earlier_count_ = 0;  // the changes before the open entry, and the size of their rows
  std::size_t earlier_bytes_ = 0;
};

}  // namespace service
