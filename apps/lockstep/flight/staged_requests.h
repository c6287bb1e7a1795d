// apps/lockstep/flight/staged_requests.h: what recorded clients asked, in the words of the simulator's clients (docs/formats/trace.md).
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
  std::map<std::string, std::uint64_t> left_out;  // requests that have no such words, by method
};

// Those from the time `from` on, which is `begin` in the plan. Values keep their lengths only. Keys keep their order, and their names if
// all of them are words.
StagedRequests stage_requests(const std::vector<IncidentLog>& incident_logs, std::int64_t from, base::Duration begin);

}  // namespace lockstep
