// sim/etcd/scenario/upgrades.h: tracks the feature level that each member's process supports (core/node/level.h).
//
// In mixed-version runs (plan.speaks_later), the older members start as the first released version, and a restart upgrades them. No member
// starts the older version once the cluster's level has risen.
//
// This is also an oracle: the log must contain nothing that a running member does not support. The exception is an initial member that was
// absent when a majority set the level of the new cluster (core/node/cluster/founding.h). It stops, and is upgraded.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "core/base/log_entry.h"
#include "core/etcd/node.h"
#include "core/node/level.h"
#include "sim/plan/plan.h"
#include "sim/verdict.h"

namespace sim::etcd {

class Upgrades {
 public:
  Upgrades(const Plan& plan, Findings& findings) : plan_(plan), findings_(findings) {}

  // Returns the level of the process that is about to start on this machine.
  ::etcd::Level start(std::uint32_t machine);
  bool is_late_founder(std::uint32_t machine) const { return late_founders_.contains(machine); }
  void on_committed(const base::Entry& entry);

 private:
  void on_founding_level();

  const Plan& plan_;
  Findings& findings_;
  std::map<std::uint32_t, ::etcd::Level> understood_;  // for the newest process of each machine
  ::etcd::Level level_ = ::etcd::Level::first;         // the cluster's level in the committed log
  bool is_founded_ = false;                            // a member has published itself
  std::set<std::uint32_t> late_founders_;              // until their next start
};

}  // namespace sim::etcd
