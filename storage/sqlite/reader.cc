#include "storage/sqlite/reader.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "storage/sqlite/schema.h"

namespace sqlite::inline lockstep_internal {

namespace {
constexpr std::size_t kBlockBytes = 64U << 10U;
}  // namespace

std::string_view TurnBytes::keep(std::string_view bytes) {
  if (blocks_.empty() || blocks_.back().size - used_ < bytes.size()) {
    const std::size_t size = std::max(kBlockBytes, bytes.size());
    blocks_.push_back({std::make_unique_for_overwrite<char[]>(size), size});
    used_ = 0;
  }
  if (bytes.empty()) return {};
  char* at = blocks_.back().bytes.get() + used_;
  std::memcpy(at, bytes.data(), bytes.size());
  used_ += bytes.size();
  return {at, bytes.size()};
}

void TurnBytes::clear() {
  // One block of the usual size stays for the next turn.
  if (blocks_.size() > 1 || (!blocks_.empty() && blocks_.front().size > kBlockBytes)) blocks_.clear();
  used_ = 0;
}

base::Result<std::unique_ptr<Reader>> Reader::open(Store& store, std::uint64_t cache_bytes, ReadsIn reads_in) {
  base::Result<Connection> connection = Connection::open(store, kDatabaseFile, Access::read, cache_bytes);
  if (!connection) return base::fail(connection.error());
  std::unique_ptr<Reader> reader(new Reader(std::move(*connection), ValueReader(store, reads_in)));
  std::vector<Connection::Wanted> all = {{reader->begin_, "BEGIN"}, {reader->rollback_, "ROLLBACK"}};
  for (std::size_t i = 0; i < kBucketCount; ++i) {
    const auto bucket = static_cast<Bucket>(i);
    all.push_back({reader->select_[i], select_sql(bucket)});
    all.push_back({reader->select_at_or_after_[i], select_at_or_after_sql(bucket)});
  }
  if (base::Status prepared = reader->connection_.prepare_all(all); !prepared) return base::fail(prepared.error());
  return reader;
}

base::Result<std::optional<RowView>> Reader::read(Bucket bucket, std::uint64_t id) {
  return run(bucket, select_[static_cast<std::size_t>(bucket)], id);
}

base::Result<std::optional<RowView>> Reader::read_at_or_after(Bucket bucket, std::uint64_t from) {
  return run(bucket, select_at_or_after_[static_cast<std::size_t>(bucket)], from);
}

base::Result<std::optional<RowView>> Reader::run(Bucket bucket, Statement& select, std::uint64_t id) {
  if (id >> 63U != 0) return std::optional<RowView>();  // no row has such an id, and SQLite would see it negative
  if (!in_transaction_) {
    if (base::Status begun = begin_.run(); !begun) return base::fail(begun.error());
    in_transaction_ = true;
  }
  const base::Result<bool> found = select.bind(1, static_cast<std::int64_t>(id)).step();
  if (!found) {
    in_transaction_ = connection_.is_in_transaction();  // SQLite may have ended it
    return base::fail(found.error());
  }
  if (!*found) return std::optional<RowView>();
  base::Result<RowView> row = values_.read(bucket, select);
  if (row) row->value = turn_bytes_.keep(row->value);
  select.reset();
  if (!row) return base::fail(row.error());
  return std::optional<RowView>(*row);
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
}

}  // namespace sqlite
