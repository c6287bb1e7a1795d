// apps/lib/simulation/system_watch.h: notices when a handler reads the system's clocks or random numbers, and shifts those clocks.
//
// Its first call redirects this process's imports of such functions to wrappers, which change nothing outside a watched handler. Defining the
// functions in our library would also replace them in every daemon that links it (docs/decisions/0010-service-simulation.md).
#pragma once

#include <chrono>
#include <functional>

#include "sim/service/model/execution.h"

namespace simulation::inline lockstep_internal {

// A sim::service::SystemWatch. `handler` must not throw.
sim::service::SystemReads watch_system(std::chrono::seconds shift, const std::function<void()>& handler);

}  // namespace simulation
