// apps/lockstep/flight/incident.h: the chronicles of several members as one story.
#pragma once

#include <vector>

#include "apps/lockstep/flight/incident_log.h"
#include "sim/report/story.h"

namespace lockstep {

// Moves the times of the other chronicles to the clock of the first, where messages show that the clocks differ: a message is read after it
// is sent. Then drops what comes behind the incident.
void align_clocks(std::vector<IncidentLog>& incident_logs);

// The ids of all members that the chronicles are of or speak with; the member of the first one is the first.
std::vector<std::uint64_t> members_in(const std::vector<IncidentLog>& incident_logs);

// A member without a recording has a lane with what the others sent to it and read from it. Requires: the clocks are aligned.
sim::Story story_of(const std::vector<IncidentLog>& incident_logs);

}  // namespace lockstep
