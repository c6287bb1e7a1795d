// apps/lib/runs/campaign/probes.h: counts the runs of a campaign that reach each coverage probe, Lockstep's and the workload's.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "apps/lib/runs/campaign/results.h"
#include "apps/runs/program.h"
#include "sim/run.h"

namespace runs::campaign::inline lockstep_internal {

// Adds the probes of Lockstep's code that these scenarios can reach.
void list_probes(const Program& program, const std::vector<const sim::Scenario*>& scenarios, std::map<std::string, Probe>& probes);
void count_probes(const sim::Outcome& outcome, std::map<std::string, Probe>& probes);

}  // namespace runs::campaign
