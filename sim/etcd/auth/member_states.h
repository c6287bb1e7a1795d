// sim/etcd/auth/member_states.h: tracks each member's applied index, and which logins it still remembers.
//
// A member forgets all logins when it starts or installs a snapshot.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/ids.h"

namespace sim::etcd::inline lockstep_internal {

class MemberStates {
 public:
  void on_started(std::uint32_t machine) { members_[machine].remembers = false; }
  // The member recovered a store at this index, and continues from there.
  void on_recovered(std::uint32_t machine, base::LogIndex index) {
    members_[machine].applied = index;
    members_[machine].recoveries.emplace_back(++recoveries_, index);
  }
  void on_applied(std::uint32_t machine, base::LogIndex index) {
    Member& member = members_[machine];
    member.applied = index;
    member.furthest = std::max(member.furthest, index);
  }
  // The member has started serving or replaced its store, so it remembers no login.
  void on_logins_forgotten(std::uint32_t machine) {
    members_[machine].remembers = true;
    members_[machine].remembers_from = committed_;
  }
  void on_committed(base::LogIndex index) { committed_ = index; }

  // The indexes that a member has been at since some point in time, across restarts.
  struct Since {
    base::LogIndex applied;
    std::uint64_t recoveries = 0;  // summed over all members
  };
  Since now(std::uint32_t machine) const {
    const auto known = members_.find(machine);
    return {known == members_.end() ? base::LogIndex() : known->second.applied, recoveries_};
  }
  base::LogIndex least(std::uint32_t machine, const Since& since) const {
    base::LogIndex least = since.applied;
    const auto known = members_.find(machine);
    if (known == members_.end()) return least;
    for (const auto& [number, index] : known->second.recoveries) {
      if (number > since.recoveries) least = std::min(least, index);
    }
    return least;
  }
  base::LogIndex furthest(std::uint32_t machine) const {
    const auto known = members_.find(machine);
    return known == members_.end() ? base::LogIndex() : known->second.furthest;
  }
  // Whether the member must remember the login at this index, unless something else invalidated the token.
  bool remembers(std::uint32_t machine, base::LogIndex login) const {
    const auto known = members_.find(machine);
    return known != members_.end() && known->second.remembers && known->second.remembers_from < login;
  }

 private:
  struct Member {
    base::LogIndex applied;
    base::LogIndex furthest;  // the highest index that it ever applied
    std::vector<std::pair<std::uint64_t, base::LogIndex>> recoveries;
    bool remembers = false;
    base::LogIndex remembers_from;  // the commit index when it last forgot its logins
  };
  base::LogIndex committed_;
  std::uint64_t recoveries_ = 0;
  std::map<std::uint32_t, Member> members_;
};

}  // namespace sim::etcd
