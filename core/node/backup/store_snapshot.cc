#include "core/node/backup/store_snapshot.h"

#include <utility>

namespace node::inline lockstep_internal {

StoreSnapshot::StoreSnapshot(base::EntryId applied, const base::Hash128& state) : header_{applied, {}, state}, has_state_(true) {
  for (int bucket = 0; bucket < sqlite::kBucketCount; ++bucket) buckets_.push_back(static_cast<sqlite::Bucket>(bucket));
}

base::Result<bool> StoreSnapshot::measure_some(sqlite::Rows& rows, std::size_t bytes) {
  std::string encoded;
  for (std::size_t read_bytes = 0; read_bytes < bytes; read_bytes += encoded.size()) {
    const base::Result<std::optional<sqlite::RowView>> row = next(rows);
    if (!row) return base::fail(row.error());
    encoded.clear();
    if (!*row) {
      if (!has_state_) header_.state = header_.rows;
      sqlite::append_header(encoded, header_);
      sqlite::append_end(encoded, row_count_);
      size_ += encoded.size();
      return false;
    }
    sqlite::append_row(encoded, **row);
    if (!passes_(**row)) continue;
    size_ += encoded.size();
    header_.rows.add(hash(**row));
    ++row_count_;
  }
  return true;
}

base::Result<bool> StoreSnapshot::write_some(sqlite::Rows& rows, std::size_t bytes, std::string& out) {
  const std::size_t begin = out.size();
  if (!std::exchange(has_written_header_, true)) sqlite::append_header(out, header_);
  for (std::size_t skipped_bytes = 0; out.size() - begin + skipped_bytes < bytes;) {
    const base::Result<std::optional<sqlite::RowView>> row = next(rows);
    if (!row) return base::fail(row.error());
    if (!*row) {
      sqlite::append_end(out, row_count_);
      return false;
    }
    if (passes_(**row)) sqlite::append_row(out, **row);
    else skipped_bytes += (*row)->value.size();
  }
  return true;
}

base::Result<std::optional<sqlite::RowView>> StoreSnapshot::next(sqlite::Rows& rows) {
  for (;;) {
    if (begun_ > 0) {
      base::Result<std::optional<sqlite::RowView>> row = rows.next();
      if (!row || *row) return row;
    }
    if (begun_ == buckets_.size()) {
      begun_ = 0;
      if (const base::Status verified = rows.verify(); !verified) return base::fail(verified.error());
      return std::nullopt;
    }
    if (const base::Status status = rows.begin(buckets_[begun_++]); !status) return base::fail(status.error());
  }
}

}  // namespace node
