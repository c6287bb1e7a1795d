// storage/sqlite/tail.h: what entries have changed and the store's files do not hold yet.
//
// Changes gather in an open batch; sealed batches wait in order, and the first one may be in the hands of the
// store worker, which only reads it. For each row the newest change wins. A batch leaves the tail once the
// store holds it.
//
//   changes come in ->  [ open ]      [ sealed ][ sealed ][ being written ]  -> SQLite
//                       newest                              oldest
#pragma once

#include <absl/container/btree_map.h>

#include <array>
#include <cstdint>
#include <deque>
#include <memory>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "storage/sqlite/appended_rows.h"
#include "storage/sqlite/backend.h"

namespace sqlite::inline lockstep_internal {

enum class ChangeKind : std::uint8_t {
  put,
  erase,    // the row, if any, was accounted for by whoever erased it
  discard,  // the row is in the store; the job that deletes it accounts for it
};

struct Change {
  ChangeKind kind = ChangeKind::put;
  Row row;  // bucket and id alone unless kind is put
};

// Becomes one transaction.
struct Batch {
  std::deque<Change> changes;  // addresses stay
  std::uint64_t bytes = 0;     // of `changes`
  std::uint64_t neighbour_count = 0;  // the discards that lie beside an earlier one
  AppendedRows appended;
  std::uint64_t appended_end = 0;  // once it is sealed: above the appended IDs of this batch and the earlier ones in the tail
  base::Hash128 rows_delta;  // what putting and erasing does to the sum of all rows; discards and appended rows not included
  base::EntryId applied;     // the last entry whose changes are in
  base::Hash128 state;       // after it

  std::uint64_t value_bytes() const;
  // What the transaction will write, about.
  std::uint64_t written_bytes() const;
  std::uint64_t memory_bytes() const { return bytes + appended.memory_bytes(); }
};

class Tail {
 public:
  // What the store's files hold, and BackendOptions::neighbour_rows.
  Tail(base::EntryId applied, const base::Hash128& state, std::uint64_t neighbour_rows = 1);
  Tail(const Tail&) = delete;
  Tail& operator=(const Tail&) = delete;

  base::EntryId applied() const { return open_->applied; }
  const base::Hash128& state() const { return state_; }
  // Of all batches, as Batch::written_bytes() and memory_bytes().
  std::uint64_t bytes() const { return sealed_bytes_ + open_->written_bytes(); }
  std::uint64_t memory_bytes() const { return sealed_memory_bytes_ + open_->memory_bytes(); }

  // As in Backend.
  void put(Row row, const base::Hash128* replaced);
  void append(std::uint64_t id, std::string_view value);
  void append_owned(std::uint64_t id, std::string value);
  void append_local(std::uint64_t id, std::string value);
  void erase(Bucket bucket, std::uint64_t id, const base::Hash128& replaced);
  void discard(Bucket bucket, std::uint64_t id);
  Changes finish_entry(base::EntryId id);

  // The newest change of a row, or null.
  const Change* find(Bucket bucket, std::uint64_t id) const;
  // The newest change of the first changed row at or above `from`, or null.
  const Change* find_at_or_after(Bucket bucket, std::uint64_t from) const;

  // The appended rows of all batches. A change of such a row is newer.
  std::optional<std::string_view> find_appended(std::uint64_t id) const;
  std::optional<RowView> find_appended_at_or_after(std::uint64_t from) const;

  const Batch& open() const { return *open_; }
  bool open_is_empty() const;  // neither changes nor an entry
  // The last batch that holds anything, and the last one that left through take_oldest(). They count from 1.
  std::uint64_t newest_batch() const { return open_is_empty() ? open_ordinal_ - 1 : open_ordinal_; }
  std::uint64_t taken_batch() const { return open_ordinal_ - 1 - sealed_.size(); }
  bool entry_is_open() const { return entry_is_open_; }
  // Requires: the open batch is not empty, and no entry is open.
  void seal();

  bool has_sealed() const { return !sealed_.empty(); }
  std::size_t sealed_count() const { return sealed_.size(); }
  // Requires: has_sealed().
  const Batch& oldest() const { return *sealed_.front(); }
  // Of a batch of any size, before it is taken: up to so many of its changes are out of sight of find(). True: all are.
  bool forget_some(std::uint64_t changes_max);
  // The oldest sealed batch, out of sight of find(); views into it live as long as it does.
  std::unique_ptr<Batch> take_oldest();

 private:
  struct Newest {
    Change* change = nullptr;
    std::uint64_t batch = 0;  // its ordinal; open_ordinal_ for the open one
  };
  using Rows = absl::btree_map<std::uint64_t, Newest>;

  Rows& rows(Bucket bucket) { return rows_[static_cast<std::size_t>(bucket)]; }
  const Rows& rows(Bucket bucket) const { return rows_[static_cast<std::size_t>(bucket)]; }
  // Overwrites a change of the same row in the open batch, or appends one.
  void record(Change change);
  bool has_open_neighbour(const Rows& of_bucket, Rows::const_iterator row) const;
  void add_to_entry(const base::Hash128& row);
  void begin_batch(base::EntryId applied);

  const std::uint64_t neighbour_rows_;
  std::array<Rows, kBucketCount> rows_;
  std::deque<std::unique_ptr<Batch>> sealed_;
  std::size_t forgotten_ = 0;  // changes of the oldest one that are out of sight
  std::unique_ptr<Batch> open_;
  std::uint64_t open_ordinal_ = 0;
  base::EntryId sealed_through_;  // applied() when the open batch was begun
  base::Hash128 state_;
  base::Digest effect_;  // of the open entry
  bool entry_is_open_ = false;
  std::uint64_t sealed_bytes_ = 0;
  std::uint64_t sealed_memory_bytes_ = 0;
};

}  // namespace sqlite
