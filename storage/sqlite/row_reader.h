// storage/sqlite/row_reader.h: reads a consistent snapshot of a store's rows, bucket by bucket or by ID, on its own connection.
//
// Like snapshot_reader.h, it uses one read transaction. The loop opens it, and jobs read from it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "core/base/result.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/reader.h"
#include "storage/sqlite/row_cursor.h"
#include "storage/sqlite/shm.h"

namespace sqlite::inline lockstep_internal {

class RowReader final : public Rows {
 public:
  // This and the methods below must run within a Call.
  static base::Result<std::unique_ptr<RowReader>> open(Store& store);
  RowReader(const RowReader&) = delete;
  RowReader& operator=(const RowReader&) = delete;

  base::EntryId applied() const { return applied_; }
  base::Hash128 state() const { return state_; }
  // The approximate size in the file of the rows read since the last call.
  std::uint64_t take_read_bytes() { return std::exchange(read_bytes_, 0); }
  // Unlike the others, the loop may call it during a job.
  void interrupt() { interruption_.set(); }

  // Rows
  base::Status begin(Bucket bucket) override;
  base::Status begin_sizes(Bucket bucket) override;
  base::Result<std::optional<RowView>> next() override;
  base::Result<std::optional<RowSize>> next_size() override;
  base::Status verify() override;
  base::Result<std::optional<std::string_view>> read_appended(std::uint64_t id) override;
  bool is_interrupted() override { return store_.replay_hook().verdict(interruption_.is_set()); }

 private:
  RowReader(Store& store, std::unique_ptr<Reader> reader) : store_(store), reader_(std::move(reader)) {}
  base::Status begin_transaction();
  base::Status prepare(Bucket bucket, bool has_values);
  base::Status finish_pass();

  Store& store_;
  // Declared before its statement, which must be destroyed first.
  const std::unique_ptr<Reader> reader_;
  std::optional<RowCursor> rows_;  // of bucket_
  RecentPacks packs_;
  Interruption interruption_;
  Bucket bucket_ = Bucket::key;
  bool has_values_ = false;
  base::EntryId applied_;
  base::Hash128 state_;
  base::Hash128 expected_sum_;             // the expected sum of all rows
  std::optional<base::Hash128> pass_sum_;  // the sum of this bucket's rows so far, unless one was left out
  std::map<Bucket, base::Hash128> sums_;   // the sums of the buckets that were read whole
  bool have_passes_differed_ = false;
  std::uint64_t read_bytes_ = 0;
};

}  // namespace sqlite
