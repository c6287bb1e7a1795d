// sim/etcd/scenario/life.h: the scenario `life` (sim/node/scenario/life.h) with etcd's clients.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

std::unique_ptr<Scenario> make_life();

}  // namespace sim::etcd
