// apps/runs/guided_batch.h: the seeds of a batch as the rounds of a guided search (sim/plan/guided.h).
#pragma once

#include "apps/runs/isolated_run.h"
#include "sim/plan/guided.h"

namespace runs {

// As run_batch(). `guided` still has the plan of a seed while the listener hears of it.
void run_guided_batch(sim::Guided& guided, const BatchOptions& options, ReportListener& listener);

}  // namespace runs
