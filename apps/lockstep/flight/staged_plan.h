// apps/lockstep/flight/staged_plan.h: an incident as a plan of the simulator. It is a re-enactment on empty disks, and no replay.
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

// The last requests, with the pauses, ends of processes, lost connections and full disks of that time. Requires: the clocks are aligned.
Staged stage(const std::vector<IncidentLog>& incident_logs, const etcd::ServerConfig& config);

// Seed 1 and every third one after it change only the timing. The next ones also have small sizes, with which a few requests do what took a
// daemon many. The others have drawn faults on top.
sim::Plan varied(sim::Plan plan, std::uint64_t seed);

}  // namespace lockstep
