// core/etcd/state/compare.h: evaluates the conditions of a transaction (behaviour reference §3.2).
#pragma once

#include <optional>
#include <string>

#include "core/api/kv.pb.h"
#include "core/base/result.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

// Checks whether a condition holds for every key in its range, over several turns if needed. A missing key or an empty range has version,
// revisions and lease 0, and fails every value comparison, even NOT_EQUAL. Only comparisons of values and leases read the disk.
class Comparison {
 public:
  // Runs one slice, and returns nullopt if it needs another. Pass the same condition and revision until there is a result; then the object
  // can be reused. An error is a disk error. Requires: `at` is readable.
  base::Result<std::optional<bool>> run(mvcc::Store& store, const etcdserverpb::Compare& compare, mvcc::Revision at,
                                        const io::Slice& slice);

 private:
  std::string next_key_;  // where to resume in a range; empty: not started
  bool has_found_ = false;
};

}  // namespace etcd
