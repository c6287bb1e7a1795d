#include "storage/sqlite/writer.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

namespace {

// Batches are a few megabytes; what they touch should stay in memory until they commit.
constexpr std::uint64_t kWriterCacheBytes = 16U << 20U;

std::int64_t as_signed(std::uint64_t value) { return static_cast<std::int64_t>(value); }
std::uint64_t as_unsigned(std::int64_t value) { return static_cast<std::uint64_t>(value); }

// How many frames `-wal` has after a commit.
int on_commit(void* frames, sqlite3*, const char*, int count) {
  *static_cast<std::uint64_t*>(frames) = static_cast<std::uint64_t>(count);
  return SQLITE_OK;
}

// The IDs of the rows of `key` that the batch discards, in ascending order.
std::vector<std::uint64_t> discarded_keys(const Batch& batch) {
  std::vector<std::uint64_t> ids;
  for (const Change& change : batch.changes) {
    if (change.kind == ChangeKind::discard && change.row.bucket == Bucket::key) ids.push_back(change.row.id);
  }
  std::sort(ids.begin(), ids.end());
  return ids;
}

}  // namespace

base::Status create_tables(Connection& connection, base::StoreGeneration generation) {
  std::string sql = "BEGIN;";
  for (int i = 0; i < kBucketCount; ++i) sql += create_table_sql(static_cast<Bucket>(i)) + ";";
  sql += create_meta_sql();
  sql += ";INSERT INTO \"meta\" VALUES(1," + std::to_string(generation.value()) + ",0,0,0,0,0,0);COMMIT";
  return connection.run(sql.c_str());
}

base::Status check_format_version(const Store& store, std::int64_t version) {
  if (version >= 1 && version <= kFormatVersion) return {};
  return base::fail(base::Code::invalid, store.path(kDatabaseFile) + ": this store was written by a newer version; run that version");
}

base::Status upgrade_tables(const Store& store, Connection& connection) {
  const base::Result<std::int64_t> version = connection.integer("PRAGMA user_version");
  if (!version) return base::fail(version.error());
  if (base::Status known = check_format_version(store, *version); !known) return known;
  if (*version >= kFormatVersionWithoutVolumes) return {};
  // Version 1 had no bucket for compactions.
  const std::string sql = "BEGIN IMMEDIATE;" + create_table_sql(Bucket::compaction) +
                          ";PRAGMA user_version=" + std::to_string(kFormatVersionWithoutVolumes) + ";COMMIT";
  return connection.run(sql.c_str());
}

base::Result<Meta> read_meta(Statement& select) {
  const base::Result<bool> row = select.step();
  if (!row) return base::fail(row.error());
  if (!*row) return base::fail(base::Code::damaged, "the table `meta` is empty");
  const auto column = [&](int i) { return as_unsigned(select.integer(i)); };
  Meta meta;
  meta.generation = base::StoreGeneration(column(0));
  meta.applied = {base::Term(column(2)), base::LogIndex(column(1))};
  meta.rows = {column(3), column(4)};
  meta.state = {column(5), column(6)};
  select.reset();
  return meta;
}

base::Result<std::unique_ptr<Writer>> Writer::open(Store& store, const BackendOptions& options) {
  base::Result<Connection> connection = Connection::open(store, kDatabaseFile, Access::write, kWriterCacheBytes);
  if (!connection) return base::fail(connection.error());
  if (base::Status done = upgrade_tables(store, *connection); !done) return base::fail(done.error());
  std::unique_ptr<Writer> writer(new Writer(store, std::move(*connection), options));
  if (base::Status done = writer->prepare(); !done) return base::fail(done.error());
  if (base::Status done = writer->limit_wal(options.wal_bytes_max); !done) return base::fail(done.error());
  const base::Result<Meta> meta = sqlite::read_meta(writer->meta_read_);
  if (!meta) return base::fail(meta.error());
  writer->meta_ = *meta;
  const base::Result<std::int64_t> version = writer->connection_.integer("PRAGMA user_version");
  if (!version) return base::fail(version.error());
  writer->format_version_ = *version;
  if (base::Status done = writer->read_sizes(); !done) return base::fail(done.error());
  return writer;
}

base::Status Writer::prepare() {
  sqlite3_wal_hook(connection_.handle(), on_commit, &sizes_.wal_frames);
  std::vector<Connection::Wanted> all = {{begin_, "BEGIN IMMEDIATE"},
                                         {commit_, "COMMIT"},
                                         {meta_read_, meta_read_sql()},
                                         {meta_write_, meta_write_sql()},
                                         {page_count_, "PRAGMA page_count"},
                                         {free_count_, "PRAGMA freelist_count"}};
  for (std::size_t i = 0; i < kBucketCount; ++i) {
    const auto bucket = static_cast<Bucket>(i);
    if (bucket == Bucket::key) continue;
    all.push_back({put_[i], put_sql(bucket)});
    all.push_back({erase_[i], erase_sql(bucket)});
    all.push_back({select_[i], select_sql(bucket)});
  }
  if (base::Status prepared = connection_.prepare_all(all); !prepared) return prepared;
  return keys_.prepare();
}

base::Status Writer::limit_wal(std::uint64_t wal_bytes_max) {
  if (wal_bytes_max == wal_bytes_max_) return {};
  const std::string limit = "PRAGMA journal_size_limit=" + std::to_string(wal_bytes_max);
  if (base::Status done = connection_.run(limit.c_str()); !done) return done;
  wal_bytes_max_ = wal_bytes_max;
  return {};
}

base::Status Writer::count_pages(Sizes& sizes) {
  struct Wanted {
    Statement& statement;
    std::uint64_t& into;
  };
  for (const Wanted& wanted : {Wanted{page_count_, sizes.pages}, Wanted{free_count_, sizes.free_pages}}) {
    const base::Result<bool> row = wanted.statement.step();
    if (!row) return base::fail(row.error());
    ASSERT(*row);
    wanted.into = as_unsigned(wanted.statement.integer(0));
    wanted.statement.reset();
  }
  return {};
}

base::Status Writer::read_sizes() {
  if (base::Status counted = count_pages(sizes_); !counted) return counted;
  sizes_.volumes = volumes().totals();
  return {};
}

// Within a transaction.
base::Result<std::uint64_t> Writer::count_saved_pages() {
  Sizes now;
  if (base::Status counted = count_pages(now); !counted) return base::fail(counted.error());
  return sizes_.used_pages() - std::min(sizes_.used_pages(), now.used_pages());
}

base::Result<base::Hash128> Writer::load(RowVisitor& visitor) {
  base::Result<base::Hash128> rows = keys_.load(sizes_.pages, visitor);
  sizes_.volumes = volumes().totals();
  return rows;
}

std::optional<Space> Writer::space(Store& store) const {
  const auto size_of = [this](int which) {
    sqlite3_file& file = connection_.file(which);
    sqlite3_int64 size = 0;
    return file.pMethods->xFileSize(&file, &size) == SQLITE_OK ? as_unsigned(size) : 0;
  };
  const base::Result<std::uint64_t> free = store.disk().free_bytes();
  if (!free) return std::nullopt;
  return Space{*free, size_of(SQLITE_FCNTL_FILE_POINTER), size_of(SQLITE_FCNTL_JOURNAL_POINTER)};
}

std::uint64_t Writer::wal_bytes() const { return sizes_.wal_frames * kWalFrameBytes; }

// SQLite does not sync a commit, but it may reach the disk at any time. So the values that it refers to are synced first.
base::Status Writer::commit(base::Status done, std::uint64_t unsynced_bytes_max) {
  const std::uint64_t bulk_bytes = volumes().totals().bytes - sizes_.volumes.bytes;
  if (done) done = keys_.flush(unsynced_bytes_max);
  std::int64_t version = format_version_;
  if (bulk_bytes > 0) version = std::max<std::int64_t>(version, kFormatVersionWithoutPacks);
  if (keys_.take_has_packed()) version = kFormatVersion;
  if (done && version != format_version_) done = connection_.run(("PRAGMA user_version=" + std::to_string(version)).c_str());
  if (done) done = commit_.run();
  if (!done) {
    roll_back();
    // Any other error is final, and may have come after all of the commit was written. The next start then needs the values.
    if (done.error().code == base::Code::no_space) keys_.roll_back();
    return done;
  }
  keys_.volumes().commit();
  sizes_.volumes = volumes().totals();
  last_bulk_bytes_ = bulk_bytes;
  format_version_ = version;
  return {};
}

base::Status Writer::write(const Batch& batch) {
  if (base::Status begun = begin_.run(); !begun) return begun;
  Meta next = meta_;
  base::Status done = write_rows(batch, next);
  if (done) done = write_meta(next);
  done = commit(std::move(done));
  if (!done) return done;
  meta_ = next;
  return read_sizes();
}

base::Status Writer::write_rows(const Batch& batch, Meta& meta) {
  // A discarded row is older than the batch. So it can go first, and the batch's new rows reuse the pages that it frees.
  if (base::Status discarded = discard_keys(batch, meta); !discarded) return discarded;
  for (const Change& change : batch.changes) {
    base::Status done;
    switch (change.kind) {
      case ChangeKind::put: done = put(change.row.view()); break;
      case ChangeKind::erase:
        if (const auto erased = erase(change.row.bucket, change.row.id); !erased) done = base::fail(erased.error());
        break;
      case ChangeKind::discard:
        if (change.row.bucket != Bucket::key) done = discard(change.row.bucket, change.row.id, meta.rows);
        break;
    }
    if (!done) return done;
  }
  for (auto row = batch.appended.find_at_or_after(0); row; row = batch.appended.find_at_or_after(row->id + 1)) {
    if (base::Status done = uses_packs_ ? keys_.pack(*row, uses_volumes_) : put(*row); !done) return done;
    meta.rows.add(hash(*row));
  }
  meta.rows.add(batch.rows_delta);
  meta.applied = batch.applied;
  meta.state = batch.state;
  return {};
}

base::Status Writer::discard_keys(const Batch& batch, Meta& meta) {
  const std::vector<std::uint64_t> ids = discarded_keys(batch);
  if (ids.empty()) return {};
  if (base::Status discarded = keys_.discard(ids, meta.rows); !discarded) return discarded;
  const base::Result<std::uint64_t> saved_pages = count_saved_pages();
  if (!saved_pages) return base::fail(saved_pages.error());
  gap_bytes_ += keys_.take_discarded_bytes();
  gap_bytes_ -= std::min(gap_bytes_, *saved_pages * kPageBytes);
  return {};
}

base::Status Writer::put(const RowView& row) {
  return row.bucket == Bucket::key ? keys_.put(row, uses_volumes_) : bind_row(put_[static_cast<std::size_t>(row.bucket)], row).run();
}

base::Result<std::optional<base::Hash128>> Writer::erase(Bucket bucket, std::uint64_t id) {
  if (bucket == Bucket::key) return keys_.erase(id);
  Statement& select = select_[static_cast<std::size_t>(bucket)];
  const base::Result<bool> found = select.bind(1, as_signed(id)).step();
  if (!found) return base::fail(found.error());
  if (!*found) return std::nullopt;
  const base::Hash128 erased = hash(row_view(bucket, select));
  select.reset();
  if (base::Status done = erase_[static_cast<std::size_t>(bucket)].bind(1, as_signed(id)).run(); !done) return base::fail(done.error());
  return erased;
}

base::Status Writer::discard(Bucket bucket, std::uint64_t id, base::Hash128& rows) {
  const base::Result<std::optional<base::Hash128>> row = erase(bucket, id);
  if (!row) return base::fail(row.error());
  if (!*row) return base::fail(lost_row_error(id));
  rows.remove(**row);
  return {};
}

base::Status Writer::clean(std::uint64_t volume, std::uint64_t bytes) {
  if (base::Status begun = begin_.run(); !begun) return begun;
  if (base::Status done = commit(keys_.clean(volume, bytes)); !done) return done;
  return read_sizes();
}

// A step that finds no space is left out, because a later one may need less.
base::Status Writer::repack(std::uint64_t bytes) {
  constexpr std::uint64_t kWrittenPagesPerSavedPage = 32;
  if (!next_to_repack_) {
    next_to_repack_ = 0;
    gap_bytes_ = 0;
    has_repacked_ = true;
  }
  if (base::Status begun = begin_.run(); !begun) return begun;
  const base::Status repacked = keys_.repack(next_to_repack_, bytes, uses_packs_ && appends_rows_);
  const base::Result<std::uint64_t> saved_pages = repacked ? count_saved_pages() : base::fail(repacked.error());
  if (!saved_pages) return commit(base::fail(saved_pages.error()));
  if (*saved_pages > bytes / kPageBytes / kWrittenPagesPerSavedPage) {
    if (base::Status done = commit({}); !done) return done;
    return read_sizes();
  }
  roll_back();
  keys_.take_has_packed();
  last_bulk_bytes_ = 0;
  return {};
}

base::Status Writer::write_meta(const Meta& meta) { return sqlite::write_meta(meta_write_, meta); }

base::Status write_meta(Statement& update, const Meta& meta) {
  return update.bind(1, as_signed(meta.applied.index.value()))
      .bind(2, as_signed(meta.applied.term.value()))
      .bind(3, as_signed(meta.rows.high))
      .bind(4, as_signed(meta.rows.low))
      .bind(5, as_signed(meta.state.high))
      .bind(6, as_signed(meta.state.low))
      .run();
}

// SQLite may have rolled back by itself, and a failing rollback leaves nothing to do: the caller knows that
// the batch is not there.
void Writer::roll_back() {
  if (!connection_.is_in_transaction()) return;
  const base::Status ignored = connection_.run("ROLLBACK");
  static_cast<void>(ignored);
}

base::Status Writer::vacuum(std::uint64_t pages_max) {
  const std::string sql = "PRAGMA incremental_vacuum(" + std::to_string(pages_max) + ")";
  if (base::Status done = connection_.run(sql.c_str()); !done) {
    roll_back();
    return done;
  }
  return read_sizes();
}

base::Result<bool> Writer::checkpoint() {
  const Invocation invocation;
  int frames = -1;
  int copied = -1;
  const int result =
      sqlite3_wal_checkpoint_v2(connection_.handle(), "main", SQLITE_CHECKPOINT_PASSIVE, &frames, &copied);
  if (result != SQLITE_OK) return base::fail(error_of(connection_.handle(), result));
  // A passive checkpoint that a reader kept from copying everything is no error, and covers nothing.
  const bool is_complete = frames == copied && frames >= 0;
  if (!is_complete) return false;
  sizes_.wal_frames = 0;
  // Every reader sees the last commit now, and so does a start after any crash.
  if (base::Status deleted = keys_.volumes().delete_empty(); !deleted) return base::fail(deleted.error());
  sizes_.volumes = volumes().totals();
  return true;
}

base::Status Writer::give_back_wal() {
  const Invocation invocation;
  const int result = sqlite3_wal_checkpoint_v2(connection_.handle(), "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr);
  if (result == SQLITE_OK || (result & 0xff) == SQLITE_BUSY) return {};
  return base::fail(error_of(connection_.handle(), result));
}

base::Status Writer::sync_wal() {
  sqlite3_file& wal = connection_.file(SQLITE_FCNTL_JOURNAL_POINTER);
  const int result = wal.pMethods->xSync(&wal, SQLITE_SYNC_NORMAL);
  return result == SQLITE_OK ? base::Status() : base::fail(error_of(connection_.handle(), result));
}

// Filling.

base::Status Writer::begin_filling() { return connection_.run("PRAGMA synchronous=OFF"); }

base::Status Writer::fill(std::span<const RowView> rows) {
  if (rows.empty()) return {};
  if (base::Status begun = begin_.run(); !begun) return begun;
  base::Status done;
  for (const RowView& row : rows) {
    done = appends_rows_ && row.bucket == Bucket::key && row.main == 0 && row.sub == 0 ? keys_.pack(row, uses_volumes_) : put(row);
    if (!done) break;
  }
  return commit(std::move(done), fill_unsynced_bytes_);
}

base::Status Writer::finish_filling(const Meta& meta) {
  ASSERT(meta.generation == meta_.generation);
  if (base::Status begun = begin_.run(); !begun) return begun;
  if (base::Status done = commit(write_meta(meta)); !done) return done;
  meta_ = meta;
  return {};
}

}  // namespace sqlite
