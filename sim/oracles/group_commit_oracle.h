// sim/oracles/group_commit_oracle.h: a leader holds a proposal back for at most the interval of its group commit.
//
// The limit is exact, because the oracle excludes the time that the network, the disk and the leader's other turns take: a proposal is late
// if the leader is idle after the interval has passed, and has not appended it yet. Only forwarded proposals are judged, because only their
// arrival is an event. The leader's own proposals wait in the same batch.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string_view>

#include "io/observer.h"
#include "sim/oracles/cluster_view.h"
#include "sim/oracles/hindrances.h"
#include "sim/oracles/recovery_rules.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

class GroupCommitOracle {
 public:
  static constexpr std::string_view kName = "group commit";

  // All references outlive it.
  GroupCommitOracle(const RecoveryRules& rules, const Hindrances& hindrances, const ClusterView& view, Findings& findings)
      : rules_(rules), hindrances_(hindrances), view_(view), findings_(findings) {}

  void on_event(std::uint32_t member, const io::Event& event, base::Duration now);
  // Call it for each member after every turn of any machine. The member cannot begin its next turn before `busy_until`.
  void after_turn(std::uint32_t member, base::Duration busy_until, base::Duration now);
  // The leader takes no proposals, because it hands over, has too many uncommitted entries, or lets its heartbeats leave before a slow
  // handler. It tries its queue again by its next tick.
  void on_refused(std::uint32_t member, base::Duration now) { members_[member].refuses_until = now + 2 * rules_.heartbeat_interval; }
  // A service's barrier holds the waiting proposals back. Their time begins again when the leader applies an entry.
  void on_held(std::uint32_t member);

 private:
  static constexpr base::Duration kHeld = base::Duration::max();

  struct Member {
    std::map<std::uint64_t, base::Duration> arrivals;  // of the proposals that it has not appended in this term, by request ID, or kHeld
    base::Duration busy_until{};
    base::Duration refuses_until{};
    base::Duration idle_at{};  // the last time at which it had nothing to do
  };

  void on_appended(std::uint32_t member, const io::Appended& entry, base::Duration now);

  const RecoveryRules& rules_;
  const Hindrances& hindrances_;
  const ClusterView& view_;
  Findings& findings_;
  std::array<Member, kMembersMax> members_{};
};

}  // namespace sim
