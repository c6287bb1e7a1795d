// core/etcd/request/quota_cost.h: estimates how many bytes a request adds to the store, as etcd does (behaviour reference §8.1).
//
// A request of cost 0 is never refused for lack of space, because such requests are the way to free space.
#pragma once

#include <cstdint>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"

namespace etcd::inline lockstep_internal {

std::uint64_t quota_cost(const etcdserverpb::PutRequest& request);
// The cost of the more expensive branch. Nested transactions are counted in the same way.
std::uint64_t quota_cost(const etcdserverpb::TxnRequest& request);
std::uint64_t quota_cost(const etcdserverpb::LeaseGrantRequest& request);
constexpr std::uint64_t quota_cost(const etcdserverpb::DeleteRangeRequest& /*request*/) { return 0; }

}  // namespace etcd
