#include "core/etcd/server/peer_methods.h"

#include <functional>

#include "core/etcd/errors.h"
#include "core/etcd/peer_paths.h"
#include "core/node/parse.h"
#include "core/node/version.h"
#include "core/peer/sealed.h"

namespace etcd::inline lockstep_internal {

void PeerMethods::add_to(node::PeerService& peers) {
  peers.add_constant(kPeerVersionPath, node::kEtcdVersion);
  peers.add(kPeerHashPath, std::bind_front(&PeerMethods::hash_keys, this));
  peers.add(kPeerRenewPath, std::bind_front(&PeerMethods::serve_lease_request, this, LeaseCall::Kind::renew, kPeerRenewPath));
  peers.add(kPeerTimeToLivePath,
            std::bind_front(&PeerMethods::serve_lease_request, this, LeaseCall::Kind::time_to_live, kPeerTimeToLivePath));
  peers.server().add_http("/version", version_page_);
}

void PeerMethods::begin(LeaseContext& leases) {
  leases_ = &leases;
  slices_.emplace(leases.context.loop);
  version_page_.begin(leases.context);
}

void PeerMethods::hash_keys(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerHashPath);
  if (!bytes) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  etcdserverpb::HashKVRequest question;
  if (!node::parse(question, *bytes)) return call.fail(to_status(ErrorId::unmarshal_failed));
  hashes_.take(leases_->context, *slices_, hashes_).start(call, question, HashRequester::member);
}

void PeerMethods::serve_lease_request(LeaseCall::Kind kind, std::string_view path, rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, path);
  if (!bytes) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  etcdserverpb::LeaseTimeToLiveRequest question;
  if (!node::parse(question, *bytes)) return call.fail(to_status(ErrorId::unmarshal_failed));
  lease_calls_.take(*leases_, lease_calls_).start(call, kind, LeaseCall::By::member, question);
}

}  // namespace etcd
