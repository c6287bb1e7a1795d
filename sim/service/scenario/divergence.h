// sim/service/scenario/divergence.h: the scenario `divergence`, in which a handler does something else on each member.
//
// Each run is of one of these kinds:
//   - The handler computes another value in each process. Each acknowledged value must stay on all members, and no alarm is raised.
//   - The handler is slow. It may cost each member one election, and no more.
//   - Below feature level 23, a minority loses one acknowledged row. The operator then upgrades, and the level must not rise meanwhile.
//   - Likewise, but the operator takes backups and runs an archiver, and must get no copy that lacks the row without saying so.
//
// The other scenarios demand that all members agree, so this one has a small service of its own, and runs none of the user's code.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

std::unique_ptr<Scenario> make_divergence();

}  // namespace sim::service
