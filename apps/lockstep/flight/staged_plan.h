// apps/lockstep/flight/staged_plan.h: turns an incident into a simulator plan. The plan re-enacts the incident on empty disks; it is not a
// replay.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/lockstep/flight/incident_log.h"
#include "core/etcd/config.h"
#include "sim/plan/plan.h"

namespace lockstep {

struct Staged {
  sim::Plan plan;
  std::map<std::string, std::uint64_t> left_out;  // requests, by method
};

// Stages the last requests, with the pauses, process exits, lost connections and full disks of that period. Requires: the clocks are
// aligned.
Staged stage(const std::vector<IncidentLog>& incident_logs, const etcd::ServerConfig& config);

// Varies a plan by `seed % 3`. 1: only the timing changes. 2: sizes are also small, so that a few requests trigger what took the daemon
// many. 0: random faults are added as well.
sim::Plan varied(sim::Plan plan, std::uint64_t seed);

}  // namespace lockstep
