// sim/etcd/standby/standby_scenario.h: two clusters under faults, of which one follows the other and is promoted.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

std::unique_ptr<Scenario> make_standby();

}  // namespace sim::etcd
