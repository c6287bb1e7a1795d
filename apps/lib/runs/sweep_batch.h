// apps/lib/runs/sweep_batch.h: runs the rounds of a sweep.
#pragma once

#include "apps/lib/runs/isolated_run.h"
#include "sim/plan/sweep.h"

namespace runs::inline lockstep_internal {

// Like run_batch(). With `until_complete` it also ends when the sweep is complete.
void run_sweep_batch(sim::Sweep& sweep, const BatchOptions& options, bool until_complete, ReportListener& listener);

}  // namespace runs
