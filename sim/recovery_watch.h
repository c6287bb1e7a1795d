// sim/recovery_watch.h: records the hindrances of a run, and feeds the oracles of needless recovery, steady progress and group commit.
//
// It only observes: it schedules nothing, so a run has the same turns with and without it.
#pragma once

#include <array>
#include <cstdint>

#include "core/base/result.h"
#include "sim/oracles/cluster_view.h"
#include "sim/oracles/group_commit_oracle.h"
#include "sim/oracles/hindrances.h"
#include "sim/oracles/needless_recovery_oracle.h"
#include "sim/oracles/steady_progress_oracle.h"

namespace sim::inline lockstep_internal {

struct Course;

class RecoveryWatch {
 public:
  // `course` outlives it.
  RecoveryWatch(Course& course, const RecoveryRules& rules);
  RecoveryWatch(const RecoveryWatch&) = delete;
  RecoveryWatch& operator=(const RecoveryWatch&) = delete;

  void on_action(const Action& action);
  void on_event(std::uint32_t member, const io::Event& event);
  void on_probe(std::uint32_t member, base::Mark probe);
  void on_ready(std::uint32_t member) { view_.on_ready(member); }
  // The process is about to end on purpose.
  void on_shutdown(std::uint32_t member);
  void on_failed(std::uint32_t member, const base::Error& error);
  void on_down(std::uint32_t member);
  // Counts the member as hindered for the rest of the run.
  void on_broken(std::uint32_t member);
  void on_waited(const ClientWait& wait);
  void after_turn();
  // Nothing is judged any more.
  void end() { hindrances_.hinder_cluster(Hindrances::kForever); }

 private:
  base::Duration now() const;
  void read_configuration();
  void prolong_slow_faults();
  void read_counters();

  Course& course_;
  const RecoveryRules rules_;
  Hindrances hindrances_;
  ClusterView view_;
  NeedlessRecoveryOracle needless_;
  SteadyProgressOracle steady_;
  GroupCommitOracle group_commit_;

  base::Duration looked_at_{};
  base::Duration counted_at_{};
  base::LogIndex committed_when_counted_;
  base::Duration slow_links_until_{};
  std::array<base::Duration, kMembersMax> slow_disk_until_{};
  base::LogIndex changed_at_;    // the index of the newest configuration in any log
  bool has_lost_power_ = false;  // any member may have
};

}  // namespace sim
