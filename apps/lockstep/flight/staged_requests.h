// apps/lockstep/flight/staged_requests.h: converts recorded client requests to operations of the simulator's clients
// (docs/formats/trace.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/lockstep/flight/incident_log.h"
#include "sim/plan/plan.h"

namespace lockstep {

struct StagedRequests {
  std::vector<sim::Operation> operations;  // by client and time
  std::uint32_t clients = 0;
  std::map<std::string, std::uint64_t> left_out;  // requests without a matching operation, by method
};

// Converts the requests from time `from`, which becomes `begin` in the plan. Values keep only their lengths. Keys keep their order, and
// also their names if every key is a plain word.
StagedRequests stage_requests(const std::vector<IncidentLog>& incident_logs, std::int64_t from, base::Duration begin);

}  // namespace lockstep
