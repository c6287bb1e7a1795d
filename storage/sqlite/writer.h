// storage/sqlite/writer.h: the connection of the store worker. Used by jobs only, one at a time.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "core/base/hash.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/connection.h"
#include "storage/sqlite/key_table.h"
#include "storage/sqlite/space_guard.h"
#include "storage/sqlite/tail.h"

namespace sqlite::inline lockstep_internal {

// The one row of `meta` (docs/formats/store.md).
struct Meta {
  base::StoreGeneration generation;
  base::EntryId applied;
  base::Hash128 rows;   // sum of hash() over all rows that are there
  base::Hash128 state;  // Backend::state()
};

// How large the store's files are.
struct Sizes {
  std::uint64_t pages = 0;
  std::uint64_t free_pages = 0;
  std::uint64_t wal_frames = 0;  // in use, and not known to be in the database file
  VolumeTotals volumes;

  std::uint64_t bytes() const { return pages * kPageBytes + volumes.bytes; }
  std::uint64_t used_pages() const { return pages - free_pages; }
  std::uint64_t bytes_in_use() const { return used_pages() * kPageBytes + volumes.live_bytes; }
};

// The tables of a new store, and the row in `meta`.
base::Status create_tables(Connection& connection, base::StoreGeneration generation);
// Fails as `invalid` for a version that this build does not know.
base::Status check_format_version(const Store& store, std::int64_t version);
// Checks the version, and brings a store of an older one up to date, in one transaction; a crash before it is durable leaves
// the older one, which is whole.
base::Status upgrade_tables(const Store& store, Connection& connection);

// Steps a select made by meta_read_sql().
base::Result<Meta> read_meta(Statement& select);
// Runs an update made by meta_write_sql().
base::Status write_meta(Statement& update, const Meta& meta);

class Writer {
 public:
  // `-wal` shrinks to `options.wal_bytes_max` when it begins anew; while it lasts it may be larger. Both references outlive the writer.
  static base::Result<std::unique_ptr<Writer>> open(Store& store, const BackendOptions& options);
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  const Meta& meta() const { return meta_; }  // as committed
  const Sizes& sizes() const { return sizes_; }
  // How much of the disk is left, and taken by the files. Nothing when that cannot be found out.
  std::optional<Space> space(Store& store) const;
  std::uint64_t wal_bytes() const;

  const Volumes& volumes() const { return keys_.volumes(); }
  std::uint64_t last_bulk_bytes() const { return last_bulk_bytes_; }  // that the last transaction added to the volumes

  // Shows every row to `visitor`, checks the store, and returns the sum of the rows' hashes. Once, before any change of a store with rows.
  base::Result<base::Hash128> load(RowVisitor& visitor);
  // As Backend::use_volumes().
  void use_volumes() { uses_volumes_ = true; }
  // As Backend::use_packs().
  void use_packs() { uses_packs_ = true; }

  // As open() says, from the next time on.
  base::Status limit_wal(std::uint64_t wal_bytes_max);
  // One transaction, all or nothing.
  base::Status write(const Batch& batch);
  // As KeyTable::clean(), in one transaction.
  base::Status clean(std::uint64_t volume, std::uint64_t bytes);
  // Deleted rows leave gaps, which SQLite closes only in a page that is less than a third full, and which no new row ever fills. A *pass*
  // goes through all rows in steps. Each step writes about `bytes` of them again, in one transaction, if that saves pages.
  base::Status repack(std::uint64_t bytes);
  bool is_repacking() const { return next_to_repack_.has_value(); }
  bool has_repacked() const { return has_repacked_; }
  // An estimate of the gaps that have formed since the last pass began, or else since the store was opened.
  std::uint64_t gap_bytes() const { return gap_bytes_; }
  base::Status verify_volumes(std::uint64_t& next_row, std::uint64_t bytes) { return keys_.verify(next_row, bytes); }
  // Gives up to `pages_max` free pages back to the disk.
  base::Status vacuum(std::uint64_t pages_max);
  // Copies `-wal` into the database file. True: all of it is there and synced, so meta().applied is durable, and the
  // empty volumes are deleted.
  base::Result<bool> checkpoint();
  // All of `-wal` has been copied: its room goes back to the disk, unless somebody reads.
  base::Status give_back_wal();
  // What a reader keeps from being copied is made durable where it is, and meta().applied with it.
  base::Status sync_wal();

  // Instead of write(), for a store that is made of another one's rows: nothing is synced, and until finish_filling() it stands below
  // any mark. Rows come in order, one transaction for each call.
  base::Status begin_filling();
  base::Status fill(std::span<const RowView> rows);
  base::Status finish_filling(const Meta& meta);

 private:
  Writer(Store& store, Connection connection, const BackendOptions& options)
      : fill_unsynced_bytes_(options.fill_unsynced_bytes),
        connection_(std::move(connection)),
        keys_(store, connection_, options),
        appends_rows_(options.appends_rows) {}
  base::Status prepare();
  base::Status read_sizes();
  // Rolls back when `done` is an error. So many bytes of the volumes need not be durable yet.
  base::Status commit(base::Status done, std::uint64_t unsynced_bytes_max = 0);
  base::Status write_rows(const Batch& batch, Meta& meta);
  base::Status discard_keys(const Batch& batch, Meta& meta);
  base::Status count_pages(Sizes& sizes);
  base::Result<std::uint64_t> count_saved_pages();
  base::Status put(const RowView& row);
  base::Result<std::optional<base::Hash128>> erase(Bucket bucket, std::uint64_t id);  // as KeyTable::erase()
  base::Status discard(Bucket bucket, std::uint64_t id, base::Hash128& rows);
  base::Status write_meta(const Meta& meta);
  void roll_back();

  // Declared before its statements, which must go first.
  const std::uint64_t fill_unsynced_bytes_;
  Connection connection_;
  Statement begin_, commit_, meta_read_, meta_write_, page_count_, free_count_;
  std::array<Statement, kBucketCount> put_, erase_, select_;  // but for `key`
  KeyTable keys_;
  Meta meta_;
  Sizes sizes_;
  std::uint64_t wal_bytes_max_ = 0;
  std::uint64_t last_bulk_bytes_ = 0;
  std::optional<std::uint64_t> next_to_repack_;  // a row ID, during a pass
  std::uint64_t gap_bytes_ = 0;
  bool has_repacked_ = false;  // a pass has begun
  const bool appends_rows_;
  bool uses_volumes_ = false;
  bool uses_packs_ = false;
  std::int64_t format_version_ = 0;  // as committed
};

}  // namespace sqlite
