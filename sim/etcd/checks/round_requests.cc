#include "sim/etcd/checks/round_requests.h"

#include <cstdint>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/watch.pb.h"
#include "sim/etcd/text/message_bytes.h"

namespace sim::etcd::inline lockstep_internal {

namespace {
constexpr std::int64_t kLease = 77;  // never granted
}  // namespace

std::vector<RoundRequest> round_requests() {
  return {
      {"/etcdserverpb.KV/Range", bytes_of<etcdserverpb::RangeRequest>([](auto& request) { request.set_key("round"); })},
      {"/etcdserverpb.Lease/LeaseKeepAlive", bytes_of<etcdserverpb::LeaseKeepAliveRequest>([](auto& request) { request.set_id(kLease); }),
       true},
      {"/etcdserverpb.Lease/LeaseTimeToLive",
       bytes_of<etcdserverpb::LeaseTimeToLiveRequest>([](auto& request) { request.set_id(kLease); })},
      {"/etcdserverpb.Lease/LeaseLeases", {}},
      {"/etcdserverpb.KV/Txn",
       bytes_of<etcdserverpb::TxnRequest>([](auto& request) { request.add_success()->mutable_request_range()->set_key("round"); })},
      {"/etcdserverpb.Watch/Watch",
       bytes_of<etcdserverpb::WatchRequest>([](auto& request) { request.mutable_create_request()->set_key("round"); }), true},
      {"/etcdserverpb.Auth/AuthStatus", {}},
  };
}

}  // namespace sim::etcd
