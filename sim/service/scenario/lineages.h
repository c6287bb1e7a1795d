// sim/service/scenario/lineages.h: the scenario `lineage` (sim/node/lineage/lineage_scenario.h) with members that run a service.
#pragma once

#include <memory>

#include "sim/service/model/workload.h"
#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

std::unique_ptr<Scenario> make_lineage(const Workload& workload);

}  // namespace sim::service
