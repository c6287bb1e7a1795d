#include "storage/sqlite/row_reader.h"

#include <string>
#include <utility>

#include "core/base/assert.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/writer.h"

namespace sqlite::inline lockstep_internal {

namespace {
constexpr std::uint64_t kRowCacheBytes = 1U << 20U;  // every page is read once, or twice with a long time between
constexpr std::uint64_t kBytesBesideValue = 16;      // the overhead per row
}  // namespace

base::Result<std::unique_ptr<RowReader>> RowReader::open(Store& store) {
  base::Result<Connection> connection = Connection::open(store, kDatabaseFile, Access::read, kRowCacheBytes);
  if (!connection) return base::fail(connection.error());
  std::unique_ptr<RowReader> reader(new RowReader(store, std::move(*connection)));
  if (base::Status begun = reader->begin_transaction(); !begun) return base::fail(begun.error());
  return reader;
}

base::Status RowReader::begin_transaction() {
  if (base::Status begun = connection_.run("BEGIN"); !begun) return begun;
  base::Result<Statement> select = connection_.prepare(meta_read_sql());
  if (!select) return base::fail(select.error());
  const base::Result<Meta> meta = read_meta(*select);  // the transaction begins with this
  if (!meta) return base::fail(meta.error());
  applied_ = meta->applied;
  state_ = meta->state;
  expected_sum_ = meta->rows;
  return {};
}

base::Status RowReader::prepare(Bucket bucket, bool has_values) {
  static_cast<void>(finish_pass().has_value());  // after an error, verify() reads that bucket again
  rows_.reset();
  base::Result<RowCursor> rows = has_values ? RowCursor::open(connection_, bucket) : RowCursor::open_sizes(connection_, bucket);
  if (!rows) return base::fail(rows.error());
  rows_ = std::move(*rows);
  bucket_ = bucket;
  has_values_ = has_values;
  if (has_values) pass_sum_.emplace();
  return {};
}

base::Status RowReader::begin(Bucket bucket) { return prepare(bucket, true); }
base::Status RowReader::begin_sizes(Bucket bucket) { return prepare(bucket, false); }

base::Result<std::optional<RowView>> RowReader::next() {
  if (!rows_) return std::optional<RowView>();
  ASSERT(has_values_);
  std::optional<base::Hash128> sum = std::exchange(pass_sum_, std::nullopt);
  base::Result<std::optional<RowView>> row = rows_->next(values_);
  if (!row) return row;
  if (!*row) {
    rows_.reset();
    if (sum && sums_.try_emplace(bucket_, *sum).first->second != *sum) have_passes_differed_ = true;
    return row;
  }
  if (sum) pass_sum_.emplace(*sum).add(hash(**row));
  read_bytes_ += (*row)->value.size() + kBytesBesideValue;
  return row;
}

base::Result<std::optional<RowSize>> RowReader::next_size() {
  if (!rows_) return std::optional<RowSize>();
  ASSERT(!has_values_);
  base::Result<std::optional<RowSize>> row = rows_->next_size();
  if (row && *row) read_bytes_ += (*row)->value_bytes + kBytesBesideValue;
  if (row && !*row) rows_.reset();
  return row;
}

// The rows that the caller has taken can be verified only together with the rest of their bucket.
base::Status RowReader::finish_pass() {
  while (pass_sum_) {
    if (const base::Result<std::optional<RowView>> row = next(); !row) return base::fail(row.error());
  }
  return {};
}

base::Status RowReader::verify() {
  if (base::Status finished = finish_pass(); !finished) return finished;
  base::Hash128 sum;
  for (int number = 0; number < kBucketCount; ++number) {
    const auto bucket = static_cast<Bucket>(number);
    base::Status read = sums_.contains(bucket) ? base::Status() : begin(bucket);
    if (read) read = finish_pass();
    if (!read) return read;
    sum.add(sums_.at(bucket));
  }
  if (store_.replay_hook().verdict(sum == expected_sum_ && !have_passes_differed_)) return {};
  return base::fail(base::Code::damaged, "the store's rows do not match their hash: the disk has lost or misplaced a write");
}

}  // namespace sqlite
