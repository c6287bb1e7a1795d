// sim/service/scenario/divergence.h: the scenario `divergence`, in which a handler crashes or not depending on a member's data.
//
// A minority of the members loses one acknowledged row. A later write crashes either the members that have the row, or those that lack it.
// The operator deploys a fix when the faults end. No sound member may ever lose the row, and each must get past the write.
//
// In some runs nothing crashes and no fix comes. The operator takes backups and runs an archiver instead, and must get no copy that lacks
// the row without saying so.
//
// The other scenarios demand that all members agree, so this one has a small service of its own, and runs none of the user's code.
#pragma once

#include <memory>

#include "sim/system_under_test.h"

namespace sim::service::inline lockstep_internal {

std::unique_ptr<Scenario> make_divergence();

}  // namespace sim::service
