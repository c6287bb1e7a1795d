// storage/sqlite/key_table.h: changes the bucket `key` within the writer's transaction, and keeps its rows and the volumes consistent.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/result.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/store_walk.h"
#include "storage/sqlite/value_reader.h"
#include "storage/sqlite/volumes.h"

namespace sqlite::inline lockstep_internal {

// The error for a row that cannot be discarded, because the store does not find it.
base::Error lost_row_error(std::uint64_t id);

class KeyTable {
 public:
  // All references outlive it.
  KeyTable(Store& store, Connection& connection, const BackendOptions& options);
  base::Status prepare();

  // Visits all rows as walk_store() does, and opens the volumes.
  base::Result<base::Hash128> load(std::uint64_t page_count, RowVisitor& visitor);

  // The row's value must live until flush().
  base::Status put(const RowView& row, bool may_use_volume);
  // As put() for a row that is above all others and has no revision, but it may share a pack with the next ones.
  base::Status pack(const RowView& row, bool may_use_volume);
  // Inserts the appended rows, and calls Volumes::flush(). Call it before the commit.
  base::Status flush(std::uint64_t unsynced_max);
  void roll_back();
  // Returns the row's hash, or nullopt if there was no such row.
  base::Result<std::optional<base::Hash128>> erase(std::uint64_t id);
  // Deletes these rows, and removes their hashes from `sum`. Fails as `damaged` if one is missing.
  // Requires: the IDs ascend, and this transaction has put no row yet.
  base::Status discard(std::span<const std::uint64_t> ids, base::Hash128& sum);
  // Moves about `bytes` of values out of a volume.
  base::Status clean(std::uint64_t volume, std::uint64_t bytes);
  // Deletes about `bytes` of stored rows from `next` on, and inserts them again, which fills their pages. It moves `next` behind them,
  // or resets it at the end. Requires: this transaction has put no row yet.
  base::Status repack(std::optional<std::uint64_t>& next, std::uint64_t bytes, bool may_pack);
  // Verifies about `bytes` of values in volumes, from row `next` on. Leaves `next` at the row that failed or comes next, or 0 at the end.
  base::Status verify(std::uint64_t& next, std::uint64_t bytes);

  // Whether it has stored a pack since the last call.
  bool take_has_packed() { return std::exchange(has_packed_, false); }
  // About the bytes that deleted rows have taken in the pages, since the last call.
  std::uint64_t take_discarded_bytes() { return std::exchange(discarded_bytes_, 0); }

  Volumes& volumes() { return volumes_; }
  const Volumes& volumes() const { return volumes_; }

 private:
  struct StoredRow {
    Row row;
    bool is_pack = false;
    bool is_reference = false;
  };

  base::Result<std::vector<StoredRow>> take_stored(std::optional<std::uint64_t>& next, std::uint64_t bytes);
  base::Status insert_again(const StoredRow& stored, bool may_pack);
  base::Status insert_appended();
  base::Status insert_pack();
  // Both delete some of the first rows, and return how many. The first stops at a packed row, and the second at the end of a pack.
  base::Result<std::size_t> discard_neighbours(std::span<const std::uint64_t> ids, base::Hash128& sum);
  base::Result<std::size_t> discard_from_pack(std::span<const std::uint64_t> ids, base::Hash128& sum);
  // Releases the bulk of the selected row, if it has one, and returns the row's hash.
  base::Result<base::Hash128> release(const Statement& select);
  base::Status put_reference(const RowView& row, std::string_view bulk, Volumes::Age age);
  // Calls `visit` with each whole row of [next, last] that has its bulk in `volume`, or in any if that is 0. Stops after about `bytes`.
  // Returns whether it reached the end.
  template <typename Visit>
  base::Result<bool> scan(std::uint64_t& next, std::uint64_t last, std::uint64_t volume, std::uint64_t bytes, const Visit& visit);

  Store& store_;
  Connection& connection_;
  const BackendOptions& options_;
  Statement put_, append_, erase_, select_, select_from_, select_masked_, erase_masked_, erase_range_, put_pack_;
  Volumes volumes_;
  ValueReader values_;
  std::uint64_t last_id_ = 0;      // there is no row above it
  std::vector<RowView> appended_;  // not inserted yet; in the order of their IDs
  std::vector<RowView> packed_;    // likewise; they follow those
  std::size_t packed_bytes_ = 0;   // of their values
  std::uint64_t discarded_bytes_ = 0;
  bool has_packed_ = false;
  std::string pack_;       // as it is bound
  std::string reference_;  // as it is bound
};

}  // namespace sqlite
