// sim/etcd/disaster/disaster_scenario.h: the scenario `disaster`, for what breaks the rules that the Raft oracles check.
//
// All members are restored from a backup, and then crash, pause and lose their links. In half of the seeds one member got a backup with
// another value: the cluster must raise the CORRUPT alarm for it, and for no other. In the rest all members but one are lost, and that one
// restarts with --force-new-cluster: it must serve alone, with every write that it had acknowledged or returned.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

std::unique_ptr<Scenario> make_disaster();

}  // namespace sim::etcd
