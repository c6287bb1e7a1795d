// apps/lockstep/cluster/changes.h: the changes that an operator can make to a cluster.
//
// Each one is safe to repeat after an attempt with an unknown outcome, and fails as AdminClient::change() does.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/cluster/admin_client.h"
#include "apps/lockstep/cluster/new_member.h"

namespace lockstep {

struct MemberChange {
  ListedMember member;  // as it is now, or as it was before its removal
  MemberList list;      // after the change
};

// Adds the member, and sets `member.client_urls`. Succeeds without a change if the member has been added already, and has not started.
base::Result<MemberChange> add_member(AdminClient& client, NewMember& member);
// `word` is a name or an ID. Promoting a voter succeeds without a change.
base::Result<MemberChange> promote_member(AdminClient& client, std::string_view word);
base::Result<MemberChange> remove_member(AdminClient& client, std::string_view word);
base::Result<MemberChange> update_member(AdminClient& client, std::string_view word, const std::vector<std::string>& peer_urls);

struct DisarmedAlarms {
  std::set<ActiveAlarm> alarms;
  MemberList list;
};
base::Result<DisarmedAlarms> disarm_alarms(AdminClient& client);

}  // namespace lockstep
