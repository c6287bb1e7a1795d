// sim/oracles/steady_progress_oracle.h: whatever is free of hindrances makes progress, also in the middle of a run.
//
// `progress` looks only after all faults have ended, so it misses a stall from which the cluster recovers by itself. This oracle demands,
// of members that have been free for kReconnectedWithin:
//
//   - a quorum without a leader starts an election, and soon has a leader;
//   - a leader with such a quorum commits, and makes space in a full log;
//   - a member that reaches such a leader follows it, applies what is committed, and becomes ready;
//   - a client of such a member gets whatever it waits for (client_wait.h).
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "sim/oracles/client_wait.h"
#include "sim/oracles/cluster_view.h"
#include "sim/oracles/hindrances.h"
#include "sim/oracles/recovery_rules.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

class SteadyProgressOracle {
 public:
  static constexpr std::string_view kName = "steady progress";
  // The longest stall that is allowed. Without faults a sync takes at most 20 ms, and a store waits at most 100 ms for its batch.
  static constexpr base::Duration kStallMax = std::chrono::milliseconds(800);

  // All references outlive it.
  SteadyProgressOracle(const RecoveryRules& rules, const Hindrances& hindrances, const ClusterView& view, Findings& findings)
      : rules_(rules), hindrances_(hindrances), view_(view), findings_(findings) {}

  // Call it between turns, many times per kStallMax.
  void sample_cluster(base::Duration now);
  void on_waited(const ClientWait& wait, base::Duration now);
  // The member has refused a write because its log is full.
  void on_log_full(std::uint32_t member, base::Duration now);

 private:
  void check_election(base::Duration now);
  void check_commit(std::uint32_t leader, base::Duration free_from, base::Duration now);
  void check_member(std::uint32_t member, std::uint32_t leader, base::Duration free_from, base::Duration now);
  // The time from which nothing may delay what the client waits for.
  base::Duration served_from(const ClientWait& wait, std::uint32_t member, std::uint32_t leader, base::Duration began_at) const;
  void report(std::uint32_t member, const std::string& what, base::Duration lasting);

  const RecoveryRules& rules_;
  const Hindrances& hindrances_;
  const ClusterView& view_;
  Findings& findings_;
  base::Duration leaderless_since_{};                         // the last look at which the highest term had a leader
  std::array<base::Duration, kMembersMax> applied_all_at_{};  // the last look at which the member had applied all that was committed
  std::array<base::Duration, kMembersMax> current_at_{};      // the last such look at which it was also ready, and followed the leader
  std::array<base::Duration, kMembersMax> behind_at_{};       // the last look at which it was hindered, or had lagged for a while
  std::array<base::Duration, kMembersMax> log_full_since_{};
};

}  // namespace sim
