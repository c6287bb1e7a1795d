// core/etcd/server/peer_methods.h: the requests between members that only etcd has, beside those of core/node/server/peer_service.h.
//
//   /lockstep.etcd.Peers/Version        () -> the version of the server, as text
//   /lockstep.etcd.Peers/HashKV         etcdserverpb.HashKVRequest -> ...Response, or etcd's error
//   /lockstep.etcd.Peers/RenewLease        etcdserverpb.LeaseTimeToLiveRequest -> ...Response with ID and TTL, 0 when there is none; likewise
//   /lockstep.etcd.Peers/LeaseTimeToLive   the same messages, of a TTL lookup; likewise
//
// GET /version (cluster/version_page.h) is served there too.
#pragma once

#include <optional>
#include <string_view>

#include "core/etcd/cluster/version_page.h"
#include "core/etcd/lease/lease_call.h"
#include "core/etcd/maintenance/hash_operation.h"
#include "core/node/server/peer_service.h"

namespace etcd::inline lockstep_internal {

class PeerMethods {
 public:
  void add_to(node::PeerService& peers);
  // The member has opened its files.
  void begin(LeaseContext& leases);

 private:
  void hash_keys(rpc::UnaryCall& call, std::string_view request);
  void serve_lease_request(LeaseCall::Kind kind, std::string_view path, rpc::UnaryCall& call, std::string_view request);

  LeaseContext* leases_ = nullptr;
  node::Pool<LeaseCall> lease_calls_;
  std::optional<node::SliceQueue> slices_;
  node::Pool<HashOperation> hashes_;
  VersionPage version_page_;
};

}  // namespace etcd
