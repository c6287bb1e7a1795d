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
  base::Result<std::unique_ptr<Reader>> opened = Reader::open(store, kRowCacheBytes, ReadsIn::job);
  if (!opened) return base::fail(opened.error());
  std::unique_ptr<RowReader> reader(new RowReader(store, std::move(*opened)));
  if (base::Status begun = reader->begin_transaction(); !begun) return base::fail(begun.error());
  return reader;
}

base::Status RowReader::begin_transaction() {
  if (base::Status begun = reader_->begin_transaction(); !begun) return begun;
  base::Result<Statement> select = reader_->connection().prepare(meta_read_sql());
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
  base::Result<RowCursor> rows =
      has_values ? RowCursor::open(reader_->connection(), bucket) : RowCursor::open_sizes(reader_->connection(), bucket);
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
  base::Result<std::optional<RowView>> row = rows_->next(reader_->values());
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

// After an error the transaction may be over, so the caller must not read on.
base::Result<std::optional<std::string_view>> RowReader::read_appended(std::uint64_t id) {
  if (const std::optional<std::string_view> value = packs_.find(id)) return value;
  const base::Result<std::optional<RowView>> row = reader_->read_appended(id, packs_);
  packs_.evict_down_to(kRowCacheBytes);
  if (!row) return base::fail(row.error());
  return *row ? std::optional((*row)->value) : std::nullopt;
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
