// storage/mvcc/quick_hash.h: computes the same number as HashScan (hash.h), from the index and the rows' checksums.
//
// It reads no row, so its cost does not depend on the size of the values. For the same reason it cannot find damage on the disk.
#pragma once

#include <optional>
#include <string>

#include "core/base/crc32c.h"
#include "io/slice.h"
#include "storage/mvcc/hash.h"
#include "storage/mvcc/row_runs.h"
#include "storage/mvcc/store.h"

namespace mvcc::inline lockstep_internal {

class QuickHash {
 public:
  // `marker` is the revision of an empty record that counts as a live key, as it does in an etcd whose revision was bumped; 0: none.
  // Requires: `revision` is readable.
  QuickHash(const Store& store, Revision revision, Revision marker = {});

  // A compaction has come since the start, so the work is void.
  bool is_overtaken() const { return store_.compacted() != compacted_; }
  // Returns the hash after the last slice. Requires: !is_overtaken().
  std::optional<KvHash> run_slice(const io::Slice& slice);

 private:
  void collect(const io::Slice& slice);
  bool combine_block();
  void add_marker();

  const Store& store_;
  const Revision revision_;
  const std::optional<Revision> compacted_;
  Revision marker_;
  Revision live_at_;                     // a compacted row counts if it is current at this revision
  std::optional<std::string> next_key_;  // nullopt: they are all in kept_
  bool has_live_key_;
  RowRuns kept_;
  RowId next_row_;
  base::Crc32c crc_;
};

}  // namespace mvcc
