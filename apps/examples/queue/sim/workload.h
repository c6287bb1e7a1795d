// apps/examples/queue/sim/workload.h: producers and workers of the job queue, and a model of the queue.
#pragma once

#include "sim/service/scenario.h"

namespace jobs {

// The scenario `jobs`.
sim::service::Workload make_workload();

}  // namespace jobs
