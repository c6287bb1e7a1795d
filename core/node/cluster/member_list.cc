#include "core/node/cluster/member_list.h"

#include <utility>

#include "core/node/group.h"
#include "core/node/state/response_header.h"

namespace node::inline lockstep_internal {

google::protobuf::RepeatedPtrField<etcdserverpb::Member> members_of(const Machine& machine, const raft::Configuration& configuration) {
  google::protobuf::RepeatedPtrField<etcdserverpb::Member> members;
  for (const raft::Member& one : configuration.members) {
    etcdserverpb::Member& member = *members.Add();
    member.set_id(one.id.value());
    member.set_islearner(one.is_learner);
    if (base::Result<membershippb::Member> context = context_of(one)) {
      *member.mutable_peerurls() = std::move(*context->mutable_raft_attributes()->mutable_peer_urls());
    }
    const auto published = machine.members().all().find(one.id);
    if (published == machine.members().all().end()) continue;
    member.set_name(published->second.member_attributes().name());
    *member.mutable_clienturls() = published->second.member_attributes().client_urls();
  }
  return members;
}

raft::Configuration configuration_of(const etcdserverpb::MemberListResponse& list) {
  raft::Configuration configuration;
  for (const etcdserverpb::Member& one : list.members()) {
    configuration.members.push_back(
        configuration_member(base::MemberId(one.id()), {one.peerurls().begin(), one.peerurls().end()}, one.islearner()));
  }
  return configuration;
}

std::string member_list(const Machine& machine, const raft::Configuration& configuration) {
  etcdserverpb::MemberListResponse response;
  fill_header(machine, *response.mutable_header());
  *response.mutable_members() = members_of(machine, configuration);
  return response.SerializeAsString();
}

}  // namespace node
