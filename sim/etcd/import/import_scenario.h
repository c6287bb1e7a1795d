// sim/etcd/import/import_scenario.h: the scenario `import`, in which members start on the data directories of a killed etcd cluster.
//
// The faults begin at once, so that they hit the import. One client writes new keys, and reads all keys from each member in turn.
#pragma once

#include <memory>

#include "sim/tenant.h"

namespace sim::etcd {

std::unique_ptr<Scenario> make_import();

}  // namespace sim::etcd
