// sim/etcd/scenario/archive.h: the scenario `archive`: a run of another scenario, with an archiver that has faults of its own.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

std::unique_ptr<Scenario> make_archive();

}  // namespace sim::etcd
