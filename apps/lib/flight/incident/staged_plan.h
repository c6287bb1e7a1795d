// apps/lib/flight/incident/staged_plan.h: turns an incident into a simulator plan. The plan re-enacts the incident on empty disks; it is not a
// replay.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "apps/lib/flight/incident/incident_log.h"
#include "core/node/config.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace flight::inline lockstep_internal {

struct StagedRequests {
  std::vector<sim::Operation> operations;  // by client and time
  std::uint32_t clients = 0;
  std::map<std::string, std::uint64_t> left_out;  // requests without a matching operation, by method
};

// Converts the requests from time `from`, which becomes `begin` in the plan.
using StageRequests = std::function<StagedRequests(const std::vector<IncidentLog>& incident_logs, std::int64_t from, base::Duration begin)>;
// Draws the sizes of a single member.
using DrawSizes = void (*)(io::sim::Decisions& decisions, sim::Plan& plan);

struct Staged {
  sim::Plan plan;
  std::map<std::string, std::uint64_t> left_out;  // requests, by method
};

// Stages the last requests, with the pauses, process exits, lost connections and full disks of that period. Requires: the clocks are
// aligned.
Staged stage(const std::vector<IncidentLog>& incident_logs, const node::Config& config, const StageRequests& stage_requests);

// Varies a plan by `seed % 3`. 1: only the timing changes. 2: sizes are also small, so that a few requests trigger what took the daemon
// many. 0: random faults are added as well.
sim::Plan varied(sim::Plan plan, std::uint64_t seed, DrawSizes draw_sizes);

}  // namespace flight
