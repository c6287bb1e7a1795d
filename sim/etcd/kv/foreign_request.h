// sim/etcd/kv/foreign_request.h: a request that somebody else's program makes, as far as the oracle follows it.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"
#include "sim/etcd/kv/operation.h"
#include "sim/etcd/kv/wire_request.h"

namespace sim::etcd::inline lockstep_internal {

struct ForeignRequest {
  KvOperation operation;  // kind, keys, and who may get stale data; the values stand in `wire` alone
  WireRequest wire;
};

// `path` is one of Put, Range, DeleteRange, Txn and Compact of etcdserverpb.KV. invalid when the oracle could not follow what such a request
// does: leases, which no program can grant yet, `ignore_value` and `ignore_lease`.
base::Result<ForeignRequest> read_foreign(std::string_view path, std::string_view bytes);

}  // namespace sim::etcd
