// core/node/cluster/finalization.h: when an upgrade may be finalized, and when that is complete, given the status of each member.
//
// All functions are pure. Members, the tool and an embedding program share them.
#pragma once

#include <string>

#include "core/api/upgrade.pb.h"

namespace node::inline lockstep_internal {

using MemberUpgrades = google::protobuf::RepeatedPtrField<lockstep::MemberUpgrade>;

bool have_all_responded(const MemberUpgrades& members);

// The status of the member that is furthest ahead. Requires: a member has responded. So do the functions below.
const lockstep::UpgradeStatus& newest_status(const MemberUpgrades& members);

// The request that finalizes the upgrade to the build of this member, and to no other.
lockstep::FinalizeRequest finalize_request(const lockstep::UpgradeStatus& status);

// Why the upgrade cannot be finalized now, or an empty string.
std::string obstacle_to_finalizing(const MemberUpgrades& members);

// Whether the cluster has risen as far as a finalization can take it. `before` is from the time of that finalization.
bool has_finalization_ended(const MemberUpgrades& before, const MemberUpgrades& members);

}  // namespace node
