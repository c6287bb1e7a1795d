#include "core/etcd/server/peer_service.h"

#include <utility>

#include "core/api/checks.pb.h"
#include "core/etcd/cluster/member_list.h"
#include "core/etcd/forwarding/paths.h"
#include "core/etcd/maintenance/state_check.h"
#include "core/etcd/parse.h"
#include "core/etcd/state/response_header.h"
#include "core/etcd/version.h"
#include "core/peer/sealed.h"

namespace etcd {

void PeerService::add_to(rpc::Server& server) {
  server.add_unary(kPeerVersionPath, version_);
  if (level_.understood() > Level::first) server.add_unary(kPeerLevelPath, level_);
  if (level_.understood() >= Level::downgrades) {  // no earlier version knows these
    server.add_unary(kPeerDamagedPath, damaged_);
    server.add_unary(kPeerHashPath, hash_);
    server.add_unary(kPeerStatePath, state_);
  }
  server.add_unary(kPeerMembersPath, members_);
  server.add_unary(kPeerRemovedPath, removed_);
  server.add_unary(kPeerChangeMemberPath, change_member_);
  server.add_unary(kPeerRenewPath, renew_lease_);
  server.add_unary(kPeerTimeToLivePath, time_to_live_);
  server.add_http("/version", version_page_);
  server.add_http("/members", members_page_);
}

void PeerService::VersionHandler::handle(rpc::UnaryCall& call, std::string_view /*request*/) {
  call.respond(peer::seal(kEtcdVersion, kPeerVersionPath));
}

void PeerService::LevelHandler::handle(rpc::UnaryCall& call, std::string_view /*request*/) {
  call.respond(peer::seal(std::to_string(to_number(understood_)), kPeerLevelPath));
}

void PeerService::Door::handle(rpc::UnaryCall& call, std::string_view request) {
  if (service_.context_ != nullptr) return (service_.*answer_)(call, request);
  call.fail({rpc::StatusCode::unavailable, "this member is still opening its data directory"});
}

void PeerService::list_members(rpc::UnaryCall& call, std::string_view /*request*/) {
  call.respond(peer::seal(member_list(context_->machine, context_->replica.settled_configuration()), kPeerMembersPath));
}

void PeerService::report_damage(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerDamagedPath);
  lockstep::records::DamagedMember damaged;
  if (!bytes || !parse(damaged, *bytes)) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  const base::MemberId member(damaged.member_id());
  const bool is_ours =
      damaged.cluster_id() == context_->replica.identity().cluster.value() && context_->replica.configuration().find(member) != nullptr;
  if (!is_ours) return call.fail(to_status(ErrorId::member_not_found));
  if (has_corrupt_alarm(context_->machine, member)) return call.respond(peer::seal({}, kPeerDamagedPath));
  alarm_->raise(member);
  call.fail({rpc::StatusCode::unavailable, "the alarm is not committed yet"});
}

void PeerService::hash_keys(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerHashPath);
  if (!bytes) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  etcdserverpb::HashKVRequest question;
  if (!parse(question, *bytes)) return call.fail(to_status(ErrorId::unmarshal_failed));
  hashes_.take(*context_, *slices_, hashes_).start(call, question, HashRequester::member);
}

void PeerService::say_state(rpc::UnaryCall& call, std::string_view /*request*/) {
  call.respond(peer::seal(state_hashes_message(context_->machine), kPeerStatePath));
}

void PeerService::list_removed(rpc::UnaryCall& call, std::string_view /*request*/) {
  etcdserverpb::MemberListResponse response;
  fill_header(context_->machine, *response.mutable_header());
  for (const base::MemberId member : context_->machine.members().removed()) response.add_members()->set_id(member.value());
  call.respond(peer::seal(response.SerializeAsString(), kPeerRemovedPath));
}

void PeerService::change_member(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerChangeMemberPath);
  // Nothing was changed, but the sender cannot tell whether the request or the response was corrupted.
  if (!bytes) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  std::optional<MemberChange> change = decode_change(*bytes);
  if (!change) return call.fail(to_status(ErrorId::unmarshal_failed));
  operations_.take(*cluster_, operations_).start(call, std::move(*change), AskedBy::member);
}

void PeerService::renew_lease(rpc::UnaryCall& call, std::string_view request) {
  ask_lease(LeaseCall::Kind::renew, kPeerRenewPath, call, request);
}

void PeerService::look_up_lease(rpc::UnaryCall& call, std::string_view request) {
  ask_lease(LeaseCall::Kind::time_to_live, kPeerTimeToLivePath, call, request);
}

void PeerService::ask_lease(LeaseCall::Kind kind, std::string_view path, rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, path);
  if (!bytes) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  etcdserverpb::LeaseTimeToLiveRequest question;
  if (!parse(question, *bytes)) return call.fail(to_status(ErrorId::unmarshal_failed));
  lease_calls_.take(*leases_, lease_calls_).start(call, kind, LeaseCall::By::member, question);
}

}  // namespace etcd
