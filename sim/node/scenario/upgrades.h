// sim/node/scenario/upgrades.h: tracks the level that each member's process supports: etcd's feature level, or a service's version.
//
// In mixed-version runs (plan.speaks_later), the older members start with the oldest level, and a restart upgrades them. No member starts
// the older version once the cluster's level has risen.
//
// A plan with the size kOldLevelSize has a schedule instead. All members begin with an old build of that feature level. The new build is
// installed from kUpgradeAtSize on, and perhaps on trial between kTrialAtSize and kRollbackAtSize.
// With kOldClusterSize, that level is below the new build's floor (core/node/level.h), and all members are upgraded at once.
//
// This is also an oracle. No member serves below its floor, and the log contains nothing that a running member does not support. The
// exception is an initial member that was absent when a majority set the level of the new cluster (core/node/cluster/founding.h). It
// stops, and is upgraded. So does a member whose rollback or first start races with the rise of the level.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/log_entry.h"
#include "core/base/result.h"
#include "core/node/level.h"
#include "core/raft/configuration.h"
#include "sim/node/members/roster.h"
#include "sim/plan/plan.h"
#include "sim/verdict.h"

namespace sim::inline lockstep_internal {

// The feature level of an old build. It is the floor (core/node/level.h), or the level below that while no release has a higher one.
std::uint32_t previous_level();

struct LevelUse {
  std::uint32_t needed = 0;                  // by the command
  std::optional<std::uint32_t> raised = {};  // the command raises the cluster's level to this
  std::uint32_t target = 0;                  // not 0: on the way to this level, below which a member may stop already
};

struct Levels {
  std::uint32_t oldest = 1;
  std::uint32_t newest = 1;
  std::function<LevelUse(std::string_view command)> use_of;
  std::string_view too_old;  // in the error of a member that finds a higher level
  bool are_feature_levels = false;
};

struct Build {
  std::uint32_t level = 1;  // a level of `Levels`
  node::Level feature_level{};
  node::Level floor{};  // the lowest feature level at which it serves
};

class Upgrades {
 public:
  static constexpr std::string_view kName = "level";
  Upgrades(const Plan& plan, Levels levels, Findings& findings)
      : plan_(plan), levels_(std::move(levels)), findings_(findings), level_(levels_.oldest) {}

  // Returns the build of the process that is about to start on this machine.
  Build start(std::uint32_t machine, base::Duration now);
  // The machines that the operator must still upgrade, because the new build has started and cannot serve beside the old one.
  std::vector<std::uint32_t> left_behind() const;
  // The lowest feature level at which any build of this run serves.
  node::Level lowest_floor() const;
  // Whether the process has rightly stopped, and must be upgraded.
  bool is_too_old(std::uint32_t machine, const base::Error& error) const;
  void set_serving(std::uint32_t machine, bool is_serving);
  // While it is false, a running cluster must stay where the old build can run.
  void set_finalized(bool is_finalized) { is_finalized_ = is_finalized; }
  void on_committed(const base::Entry& entry, const Roster& roster, base::Duration now);
  // Call it at the end of the run. A cluster whose members all support the newest level must have reached it.
  void check_finished(const Roster& roster, base::Duration now) const;

 private:
  bool installs_old_build(std::uint32_t machine, base::Duration now) const;
  bool is_member(const Roster& roster, std::uint32_t machine) const;
  void on_founding_level(std::uint32_t level);

  const Plan& plan_;
  const Levels levels_;
  Findings& findings_;
  std::map<std::uint32_t, std::uint32_t> understood_;  // for the newest process of each machine
  std::uint32_t level_;                                // the cluster's level in the committed log
  node::Level feature_level_ = node::kFirstLevel;      // in the committed log
  std::map<std::uint32_t, node::Level> floors_;        // for the newest process of each machine
  std::map<std::uint32_t, bool> is_old_;               // for the newest process of each machine
  bool forbids_old_build_ = false;                     // the committed log
  bool is_founded_ = false;                            // a member has published itself
  std::set<std::uint32_t> late_founders_;              // until their next start
  bool is_finalized_ = true;
  std::set<std::uint32_t> serving_;
  std::optional<raft::Configuration> configuration_;  // nullopt: the initial one
  base::Duration changed_at_{};                       // when that was committed
};

}  // namespace sim
