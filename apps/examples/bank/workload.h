// apps/examples/bank/workload.h: the bank's simulated clients, and a model of the bank.
#pragma once

#include "sim/service/scenario.h"

namespace bank {

// The scenario `bank`.
sim::service::Workload make_workload();

}  // namespace bank
