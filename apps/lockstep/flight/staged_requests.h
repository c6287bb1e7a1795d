// apps/lockstep/flight/staged_requests.h: converts recorded client requests to operations of the simulator's clients
// (docs/formats/trace.md).
#pragma once

#include <cstdint>
#include <vector>

#include "apps/lib/flight/incident/incident_log.h"
#include "apps/lib/flight/incident/staged_plan.h"

namespace lockstep {

// Converts the requests from time `from`, which becomes `begin` in the plan. Values keep only their lengths. Keys keep their order, and
// also their names if every key is a plain word.
flight::StagedRequests stage_requests(const std::vector<flight::IncidentLog>& incident_logs, std::int64_t from, base::Duration begin);

}  // namespace lockstep
