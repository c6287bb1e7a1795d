#include "storage/sqlite/reader.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "storage/sqlite/pack_format.h"
#include "storage/sqlite/schema.h"

namespace sqlite::inline lockstep_internal {

base::Result<std::unique_ptr<Reader>> Reader::open(Store& store, std::uint64_t cache_bytes, ReadsIn reads_in) {
  base::Result<Connection> connection = Connection::open(store, kDatabaseFile, Access::read, cache_bytes);
  if (!connection) return base::fail(connection.error());
  std::unique_ptr<Reader> reader(new Reader(std::move(*connection), ValueReader(store, reads_in)));
  std::vector<Connection::Wanted> all = {{reader->begin_, "BEGIN"}, {reader->rollback_, "ROLLBACK"}};
  for (std::size_t i = 0; i < kBucketCount; ++i) {
    all.push_back({reader->select_from_[i], select_from_sql(static_cast<Bucket>(i))});
  }
  if (base::Status prepared = reader->connection_.prepare_all(all); !prepared) return base::fail(prepared.error());
  return reader;
}

base::Result<std::optional<RowView>> Reader::read(Bucket bucket, std::uint64_t id) { return run({bucket, id, id}); }

base::Result<std::optional<RowView>> Reader::read_appended(std::uint64_t id, RecentPacks& packs) { return run({Bucket::key, id, id, &packs}); }

base::Result<std::optional<RowView>> Reader::read_at_or_after(Bucket bucket, std::uint64_t from) { return run({bucket, from, UINT64_MAX}); }

base::Result<std::optional<RowView>> Reader::run(const Search& search) {
  if (search.first >> 63U != 0) return std::optional<RowView>();  // no row has such an id, and SQLite would see it negative
  if (base::Status begun = begin_transaction(); !begun) return base::fail(begun.error());
  Statement& select = select_from_[static_cast<std::size_t>(search.bucket)];
  base::Result<std::optional<RowView>> row = find_selected(search, select.bind(1, static_cast<std::int64_t>(search.first)));
  if (row && *row) (*row)->value = search.packs != nullptr ? values_.keep((*row)->value) : turn_bytes_.keep((*row)->value);
  select.reset();
  if (!row) in_transaction_ = connection_.is_in_transaction();  // SQLite may have ended it
  return row;
}

base::Result<std::optional<RowView>> Reader::find_selected(const Search& search, Statement& select) {
  for (;;) {
    const base::Result<bool> found = select.step();
    if (!found) return base::fail(found.error());
    if (!*found) return std::optional<RowView>();
    if (!is_pack(search.bucket, select)) break;

    const RowView pack = row_view(search.bucket, select);
    base::Result<std::optional<RowView>> row = PackReader(pack).next_at_or_after(search.first);
    if (!row) return row;
    if (!*row) continue;  // the pack has lost its last rows
    if (search.packs != nullptr) search.packs->keep(pack);
    return (*row)->id <= search.last ? *row : std::nullopt;
  }
  if (static_cast<std::uint64_t>(select.integer(0)) > search.last) return std::optional<RowView>();
  const base::Result<RowView> row = values_.read(search.bucket, select);
  if (!row) return base::fail(row.error());
  return std::optional(*row);
}

base::Status Reader::begin_transaction() {
  if (in_transaction_) return {};
  base::Status begun = begin_.run();
  in_transaction_ = begun.has_value();
  return begun;
}

void Reader::end_transaction() {
  if (!std::exchange(in_transaction_, false)) return;
  if (!connection_.is_in_transaction()) return;  // SQLite ended it after an error
  // This cannot fail. COMMIT could: it repeats the error of a read that found the B-tree corrupt.
  const base::Status ended = rollback_.run();
  ASSERT(ended.has_value());
}

void Reader::end_turn() {
  end_transaction();
  turn_bytes_.clear();
  values_.close_files();
  values_.release_if_large();
}

}  // namespace sqlite
