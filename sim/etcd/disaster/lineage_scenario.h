// sim/etcd/disaster/lineage_scenario.h: the scenario `lineage` (sim/node/lineage/lineage_scenario.h) with members that run etcd.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

std::unique_ptr<Scenario> make_lineage();

}  // namespace sim::etcd
