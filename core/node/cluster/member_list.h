// core/node/cluster/member_list.h: builds the list of the cluster's members (behaviour reference §7.3).
#pragma once

#include <string>

#include "core/api/cluster.pb.h"
#include "core/node/state/machine.h"
#include "core/raft/configuration.h"

namespace node::inline lockstep_internal {

// Returns the members sorted by ID. Membership comes from the Raft configuration, and names and client URLs from the store. A member that
// has not published itself has neither.
//
// During a joint configuration the list has both joining and leaving members. The remaining members may still need a leaving member's vote,
// and operators take an unlisted member as one whose disk may be erased.
google::protobuf::RepeatedPtrField<etcdserverpb::Member> members_of(const Machine& machine, const raft::Configuration& configuration);

// The IDs, peer URLs and learner flags of a list that another member has sent.
raft::Configuration configuration_of(const etcdserverpb::MemberListResponse& list);

// A serialized etcdserverpb.MemberListResponse.
std::string member_list(const Machine& machine, const raft::Configuration& configuration);

}  // namespace node
