// apps/lockstep/snapshot/skipping_rows.h: the rows of a salvaged store (storage/sqlite/salvage.h), without its damaged values.
//
// The result never gives a wrong response. A key loses its revisions up to its last damaged one, and is deleted if that is its current
// one. The history counts as compacted up to the first revision at which no key has a damaged value, or none but a deleted one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/result.h"
#include "storage/mvcc/revision.h"
#include "storage/sqlite/backend.h"

namespace lockstep {

// The last damaged value of a key.
struct SkippedValue {
  std::uint64_t row = 0;
  std::int64_t revision = 0;
  bool is_current = true;
};

struct Skipped {
  std::map<std::string, SkippedValue, std::less<>> keys;
  std::int64_t compacted = 0;  // the backup has no history before this revision
};

// What sqlite::salvage() must put in the place of a damaged bulk.
std::string damaged_value_placeholder();

class SkippingRows final : public sqlite::Rows {
 public:
  // `rows` outlives it.
  explicit SkippingRows(sqlite::Rows& rows) : rows_(rows) {}

  // Until this is called, no row is skipped.
  base::Status find_damaged_values();
  const Skipped& skipped() const { return skipped_; }

  base::Status begin(sqlite::Bucket bucket) override;
  base::Result<std::optional<sqlite::RowView>> next() override;
  base::Status begin_sizes(sqlite::Bucket bucket) override;
  base::Result<std::optional<sqlite::RowSize>> next_size() override;

 private:
  base::Result<std::optional<sqlite::RowView>> next_of_compaction();

  sqlite::Rows& rows_;
  Skipped skipped_;
  std::set<std::uint64_t> omitted_;                  // IDs in the bucket `key`
  std::map<std::uint64_t, sqlite::Row> tombstones_;  // by the ID of the row that each replaces
  sqlite::Bucket bucket_ = sqlite::Bucket::key;
  std::optional<sqlite::Row> compaction_;  // set once it was returned
};

}  // namespace lockstep
