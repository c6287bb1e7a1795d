#include "core/node/cluster/finalization.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "core/base/assert.h"
#include "core/node/level.h"

namespace node::inline lockstep_internal {

namespace {

bool has_reached_floor(const MemberUpgrades& members) { return newest_status(members).level() >= to_number(floor_level()); }

bool have_most_voters_responded(const MemberUpgrades& members) {
  const auto is_voter = [](const lockstep::MemberUpgrade& one) { return !one.is_learner(); };
  const auto has_voted = [&](const lockstep::MemberUpgrade& one) { return is_voter(one) && one.has_status(); };
  return 2 * std::ranges::count_if(members, has_voted) > std::ranges::count_if(members, is_voter);
}

}  // namespace

bool have_all_responded(const MemberUpgrades& members) { return std::ranges::all_of(members, &lockstep::MemberUpgrade::has_status); }

const lockstep::UpgradeStatus& newest_status(const MemberUpgrades& members) {
  const auto rank = [](const lockstep::UpgradeStatus& one) {
    return std::tuple(one.supported_level(), one.supported_version(), one.level(), one.version());
  };
  const lockstep::UpgradeStatus* newest = nullptr;
  for (const lockstep::MemberUpgrade& member : members) {
    if (member.has_status() && (newest == nullptr || rank(member.status()) > rank(*newest))) newest = &member.status();
  }
  ASSERT(newest != nullptr);
  return *newest;
}

lockstep::FinalizeRequest finalize_request(const lockstep::UpgradeStatus& status) {
  lockstep::FinalizeRequest request;
  request.set_supported_level(status.supported_level());
  request.set_schema_hash(status.schema_hash());
  return request;
}

std::string obstacle_to_finalizing(const MemberUpgrades& members) {
  // A cluster below the floor (level.h) serves nothing, so it cannot remove a lost member. A majority may therefore raise it.
  const bool needs_all = has_reached_floor(members) || !have_most_voters_responded(members);
  const lockstep::UpgradeStatus& newest = newest_status(members);
  for (const lockstep::MemberUpgrade& member : members) {
    if (!member.has_status()) {
      if (needs_all) return member.name() + " does not respond, or runs an earlier release of Lockstep";
    } else if (member.status().supported_level() != newest.supported_level() || member.status().schema_hash() != newest.schema_hash()) {
      return member.name() + " runs another build";
    }
  }
  return {};
}

bool has_finalization_ended(const MemberUpgrades& before, const MemberUpgrades& members) {
  if (!have_all_responded(before)) return has_reached_floor(members);
  return std::ranges::all_of(members, [](const lockstep::MemberUpgrade& member) {
    const lockstep::UpgradeStatus& own = member.status();
    if (!member.has_status() || own.awaits_operator() || own.level() < own.supported_level()) return false;
    return !own.lacks_schema() || own.awaits_work();
  });
}

}  // namespace node
