// apps/runs/guided_batch.h: runs the seeds of a batch in rounds, for a guided search (sim/plan/guided.h).
#pragma once

#include "apps/runs/isolated_run.h"
#include "sim/plan/guided.h"

namespace runs {

// Like run_batch(). While the listener handles a seed's report, `guided` can still return that seed's plan.
void run_guided_batch(sim::Guided& guided, const BatchOptions& options, ReportListener& listener);

}  // namespace runs
