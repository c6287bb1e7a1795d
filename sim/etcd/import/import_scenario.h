// sim/etcd/import/import_scenario.h: the scenario `import`, in which members start on the data directories of a killed etcd cluster.
//
// The faults begin at once, so that they hit the import, and some are aimed at its steps (step_faults.h). One voter's database may have
// diverged, and one member may be impossible to dial. One client writes new keys, and reads all keys from each member in turn.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::etcd::inline lockstep_internal {

std::unique_ptr<Scenario> make_import();

}  // namespace sim::etcd
