// sim/oracles/needless_recovery_oracle.h: every recovery has a hindrance that explains it, also in the middle of a run.
//
// A bug from which the cluster recovers by itself passes all other oracles, but users feel the recovery. These are needless:
//
//   - an election while the leader and a quorum are free, whatever happens to the other members;
//   - an election timeout after a graceful shutdown of the leader, which should have handed over;
//   - a follower that is free and up to date, but loses its leader, rejects entries or gets a snapshot;
//   - a snapshot for a follower whose missing entries the leader has, or should have retained; and one that fails or is repeated;
//   - a watch stream that is ended during a short election;
//   - a process that ends with an I/O error on a sound disk;
//   - a reconnection, a retry or a timeout while all members are free.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/marks.h"
#include "sim/oracles/cluster_view.h"
#include "sim/oracles/hindrances.h"
#include "sim/oracles/member_stats.h"
#include "sim/oracles/recovery_rules.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

class NeedlessRecoveryOracle {
 public:
  static constexpr std::string_view kName = "needless recovery";

  // All references outlive it.
  NeedlessRecoveryOracle(const RecoveryRules& rules, const Hindrances& hindrances, const ClusterView& view, Findings& findings)
      : rules_(rules), hindrances_(hindrances), view_(view), findings_(findings) {}

  // Call each of these before `view` and `hindrances` learn of the same thing.
  void on_event(std::uint32_t member, const io::Event& event, base::Duration now);
  void on_shutdown(std::uint32_t member, base::Duration now);
  // Any fault may keep a leader that is shutting down from handing over.
  void on_fault() { handover_.reset(); }
  void on_io_failure(std::uint32_t member, std::string_view error, base::Duration now);
  void on_probe(std::uint32_t member, base::Mark probe, base::Duration now);

  // Call it between turns, several times per election timeout.
  void sample_cluster(base::Duration now);
  // Whether all members are free and up to date, under a stable leader.
  bool is_quiet(base::Duration now) const;
  // Requires: is_quiet(). Compares the counters with those of the previous call, if the cluster has been quiet since.
  void on_counters(std::uint32_t member, MemberStats stats, base::Duration now);

 private:
  struct Follower {
    // The last look at which it had been free for long, followed the leader, and had all entries of the look before.
    base::Duration current_at{};
    // An index that the leader of this term knows it to have.
    base::Term term;
    base::LogIndex known;
    base::LogIndex known_next;                        // its acknowledgement may not have arrived yet
    std::optional<base::Duration> snapshot_begun_at;  // when the last snapshot began, until the follower is current
    std::optional<base::Duration> counted_at;
    MemberStats counters;
  };
  struct Handover {
    std::uint32_t leader = 0;
    base::Duration begun_at{};
    std::vector<std::uint32_t> others;
  };

  std::optional<std::uint32_t> stable_leader(base::Duration now) const;
  bool is_current(std::uint32_t member, std::uint32_t leader, base::Duration now) const;
  void on_role(std::uint32_t member, const io::PartTaken& taken, base::Duration now);
  void on_snapshot(std::uint32_t leader, std::uint32_t member, base::Duration now);
  void on_stream_ended(std::uint32_t member, base::Duration now);
  bool should_retain_after(base::LogIndex index, base::LogIndex last) const;
  void report(std::uint32_t member, const std::string& what);

  const RecoveryRules& rules_;
  const Hindrances& hindrances_;
  const ClusterView& view_;
  Findings& findings_;
  std::array<Follower, kMembersMax> followers_{};
  std::vector<std::uint64_t> entry_bytes_;  // the size of the largest entry that has had each index
  base::LogIndex committed_at_last_look_;
  std::optional<Handover> handover_;
};

}  // namespace sim
