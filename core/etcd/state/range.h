// core/etcd/state/range.h: helpers for a Range inside a transaction (behaviour reference §2.2). kv/range_operation.h serves a standalone
// Range.
#pragma once

#include "core/api/kv.pb.h"
#include "core/etcd/state/kv_changes.h"
#include "core/etcd/state/range_scan.h"
#include "io/slice.h"
#include "storage/mvcc/store.h"

namespace etcd::inline lockstep_internal {

// Returns the error if the Range's revision cannot be read. `newest` is the revision that the transaction sees. Unlike in a standalone
// Range, a negative revision does not mean the current one. It counts as compacted, except for -1 in a store that was never compacted.
Refusal check_range(const mvcc::Store& store, const etcdserverpb::RangeRequest& request, mvcc::Revision newest);

// The remaining budget of a slice, as a scan budget.
ScanBudget scan_budget(const io::Slice& slice);

}  // namespace etcd
