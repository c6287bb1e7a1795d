// sim/service/scenario/scenario.h: runs a lockstep::Service in the simulator, on the code of its daemon.
#pragma once

#include <memory>
#include <vector>

#include "sim/service/model/workload.h"
#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

// `mixed`, which is the default and draws one of the others for each seed, then those of sim/node/scenario/shapes.h, and `lineage`.
std::vector<std::unique_ptr<Scenario>> make_scenarios(const Workload& workload);

}  // namespace sim::service
