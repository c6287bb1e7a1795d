// sim/plan/focused_faults.h: the extra fault of a focused run.
//
// Leader-fault runs (leader_faults.h) have some kinds of faults rarely or never. Half of the focused runs add one of those, densely.
#pragma once

#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

// Requires: the plan has its leader faults, and no workload yet.
void draw_focused_fault(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim
