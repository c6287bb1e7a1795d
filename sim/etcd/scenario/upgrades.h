// sim/etcd/scenario/upgrades.h: which feature level each member's process understands (core/etcd/level.h).
//
// In runs with members of several versions (plan.speaks_later) those of the earlier one begin as the first released version. Whoever is
// started again has been upgraded. Nobody starts an earlier version any more once the level of the cluster has risen.
//
// It is an oracle, too: the log holds nothing that a running member does not understand. The exception is a founder that was absent
// when a majority set the level of the new cluster (core/etcd/cluster/founding.h): it stops, and is upgraded.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "core/base/log_entry.h"
#include "core/etcd/level.h"
#include "sim/plan/plan.h"
#include "sim/verdict.h"

namespace sim::etcd {

class Upgrades {
 public:
  Upgrades(const Plan& plan, Findings& findings) : plan_(plan), findings_(findings) {}

  // Of the process that is about to start on this machine.
  ::etcd::Level start(std::uint32_t machine);
  bool is_late_founder(std::uint32_t machine) const { return late_founders_.contains(machine); }
  void on_committed(const base::Entry& entry);

 private:
  void on_founding_level();

  const Plan& plan_;
  Findings& findings_;
  std::map<std::uint32_t, ::etcd::Level> understood_;  // by each machine's newest process
  ::etcd::Level level_ = ::etcd::Level::first;         // of the cluster, by the committed log
  bool is_founded_ = false;                            // a member has published itself
  std::set<std::uint32_t> late_founders_;              // until their next start
};

}  // namespace sim::etcd
