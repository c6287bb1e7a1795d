#include "core/etcd/request/quota_cost.h"

#include <algorithm>

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::uint64_t kPutBytes = 256;
constexpr std::uint64_t kGrantBytes = 64;

std::uint64_t quota_cost_of(const google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>& branch) {
  std::uint64_t sum = 0;
  for (const etcdserverpb::RequestOp& operation : branch) {
    if (operation.has_request_put()) sum += quota_cost(operation.request_put());
    else if (operation.has_request_txn()) sum += quota_cost(operation.request_txn());
  }
  return sum;
}

}  // namespace

std::uint64_t quota_cost(const etcdserverpb::PutRequest& request) { return kPutBytes + request.key().size() + request.value().size(); }

std::uint64_t quota_cost(const etcdserverpb::TxnRequest& request) {
  return std::max(quota_cost_of(request.success()), quota_cost_of(request.failure()));
}

std::uint64_t quota_cost(const etcdserverpb::LeaseGrantRequest& /*request*/) { return kGrantBytes; }

}  // namespace etcd
