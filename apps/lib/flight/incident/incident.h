// apps/lib/flight/incident/incident.h: merges the incident logs of several members into one timeline.
#pragma once

#include <vector>

#include "apps/lib/flight/incident/incident_log.h"
#include "sim/report/story.h"

namespace flight::inline lockstep_internal {

// Shifts the other logs to the clock of the first one if messages show that the clocks differ, since a message cannot be read before it is
// sent. Then drops everything after the incident.
void align_clocks(std::vector<IncidentLog>& incident_logs);

// The ids of all recorded members and their peers. The member of the first log comes first.
std::vector<std::uint64_t> members_in(const std::vector<IncidentLog>& incident_logs);

// A member without a recording gets a lane with the messages that the others exchanged with it. Requires: the clocks are aligned.
sim::Story story_of(const std::vector<IncidentLog>& incident_logs);

}  // namespace flight
