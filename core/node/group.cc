#include "core/node/group.h"

#include <algorithm>
#include <utility>

#include "core/api/checks.pb.h"
#include "core/base/utf8.h"
#include "core/node/config.h"

namespace node::inline lockstep_internal {

raft::Member configuration_member(base::MemberId id, const std::vector<std::string>& peer_urls, bool is_learner) {
  membershippb::Member context;
  context.set_id(id.value());
  for (const std::string& url : peer_urls) context.mutable_raft_attributes()->add_peer_urls(base::to_valid_utf8(url));
  context.mutable_raft_attributes()->set_is_learner(is_learner);
  return {id, is_learner, context.SerializeAsString()};
}

raft::Configuration initial_configuration(const InitialIds& ids) {
  raft::Configuration configuration;
  for (const auto& member : ids.members) {
    configuration.members.push_back(configuration_member(member.first, member.second.peer_urls, member.second.is_learner));
  }
  return configuration;
}

base::Result<membershippb::Member> context_of(const raft::Member& member) {
  membershippb::Member context;
  if (!context.ParseFromString(member.context) || context.id() != member.id.value()) {
    return base::fail(base::Code::invalid, "the cluster configuration has an unreadable record for member " + base::to_text(member.id));
  }
  return context;
}

Succession succession_of(const raft::Member& member) {
  lockstep::records::SuccessorMark mark;
  if (!member.is_learner || !mark.ParseFromString(member.context)) return {};
  return {mark.is_successor(), mark.becomes_voter()};
}

raft::Member with_succession(raft::Member member, Succession succession) {
  lockstep::records::SuccessorMark mark;
  mark.set_is_successor(succession.is_successor);
  mark.set_becomes_voter(succession.becomes_voter);
  member.context += mark.SerializeAsString();
  return member;
}

std::size_t learner_count(const raft::Configuration& configuration) {
  const auto counts = [](const raft::Member& one) { return one.is_learner && !succession_of(one).is_successor; };
  return static_cast<std::size_t>(std::count_if(configuration.members.begin(), configuration.members.end(), counts));
}

PeerAddresses peers_of(const raft::Configuration& configuration, base::MemberId self) {
  PeerAddresses peers;
  for (const raft::Member& member : configuration.members) {
    if (member.id == self) continue;
    std::vector<io::Address>& addresses = peers[member.id];
    const base::Result<membershippb::Member> context = context_of(member);
    if (!context) continue;
    for (const std::string& url : context->raft_attributes().peer_urls()) {
      if (base::Result<io::Address> address = peer_address(url)) addresses.push_back(std::move(*address));
    }
  }
  return peers;
}

}  // namespace node
