// sim/oracles/hindrances.h: what the simulator has done to each member and link, and until when.
//
// A hindrance is anything that may rightly delay a member or make it recover: a fault, a process that is not running, a membership change,
// or a load beyond the run's limits. The oracles of needless recovery and of steady progress judge only what has been free of hindrances
// for long enough. An estimate here may be too long, which makes them miss a bug, but never too short.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// After a hindrance, members need this long until their connections work: a dial may have to time out, after 2 s, and the next one follows
// within 1 s (core/peer/options.h).
inline constexpr base::Duration kReconnectedWithin = std::chrono::milliseconds(3500);
// The leader counts a member as healthy once it has been connected for this long (core/node/cluster/membership.cc). The member has caught
// up by then.
inline constexpr base::Duration kHealthyAfter = std::chrono::seconds(5);
// This long after the faults, even hung disk calls have ended and their members are free. Plans put requests here whose waits are to be
// judged in every run.
inline constexpr base::Duration kUnhinderedAfter = std::chrono::seconds(17);

class Hindrances {
 public:
  static constexpr base::Duration kForever = std::chrono::hours(1000);

  // Members are the numbers of their machines.
  static std::uint32_t number_of(std::string_view member);

  // Sets the members of the newest committed configuration.
  void set_members(std::vector<std::uint32_t> voters, std::vector<std::uint32_t> learners);
  const std::vector<std::uint32_t>& voters() const { return voters_; }
  const std::vector<std::uint32_t>& members() const { return members_; }

  void on_action(const Action& action, base::Duration now);
  void hinder_member(std::uint32_t member, base::Duration until);
  void hinder_clients(base::Duration until);
  void hinder_cluster(base::Duration until);
  // A membership change hinders the whole cluster. Changes whose hindrances overlap count as one.
  void hinder_by_change(base::Duration now, base::Duration until);
  // Returns these hindrances without the last membership change, if that began at `since` or later.
  Hindrances without_change_since(base::Duration since) const;
  // A member is hindered from on_down() until on_up(), and also before its first on_up().
  void on_down(std::uint32_t member) { up_since_[member].reset(); }
  void on_up(std::uint32_t member, base::Duration now) { up_since_[member] = now; }
  bool is_up(std::uint32_t member) const { return up_since_[member].has_value(); }
  // The links that were hindered at `since` or later stay so, because delayed bytes are still on their way.
  void prolong_links(base::Duration since, base::Duration until);
  // Until then, a slow link may still deliver what one of the two has sent long before.
  base::Duration slow_until(std::uint32_t one, std::uint32_t other) const {
    return std::max(slow_until_[one][other], slow_until_[other][one]);
  }

  // Each returns the time from which its subject is free of hindrances. That may lie in the future.
  base::Duration member_free_from(std::uint32_t member) const;
  // Two members and their link.
  base::Duration pair_free_from(std::uint32_t one, std::uint32_t other) const;
  // A leader, enough voters for a quorum, and its links to them.
  base::Duration quorum_free_from(std::uint32_t leader) const;
  // These members, and all links among them.
  base::Duration free_from(const std::vector<std::uint32_t>& members) const;
  // The links between clients and members.
  base::Duration clients_free_from() const { return clients_until_; }

  // The quorum that has been free for longest; empty without a configuration.
  std::vector<std::uint32_t> freest_quorum() const;

 private:
  void hinder_link(std::uint32_t one, std::uint32_t other, base::Duration until);

  std::vector<std::uint32_t> voters_;
  std::vector<std::uint32_t> members_;
  base::Duration cluster_until_{};
  base::Duration change_began_at_{};
  base::Duration change_until_{};
  base::Duration previous_change_until_{};
  base::Duration clients_until_{};
  std::array<std::optional<base::Duration>, kMembersMax> up_since_{};
  std::array<base::Duration, kMembersMax> member_until_{};
  std::array<std::array<base::Duration, kMembersMax>, kMembersMax> link_until_{};  // symmetric
  std::array<std::array<base::Duration, kMembersMax>, kMembersMax> slow_until_{};
};

}  // namespace sim
