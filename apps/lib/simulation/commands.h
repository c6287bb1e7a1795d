// apps/lib/simulation/commands.h: the commands of a service's simulator that other simulators lack.
#pragma once

#include "apps/lib/hosting/settings/program.h"
#include "apps/lib/runs/command_table.h"
#include "apps/runs/program.h"
#include "sim/service/model/workload.h"

namespace simulation::inline lockstep_internal {

// All arguments must outlive the entries.
runs::Command drive_command(const sim::service::Workload& workload);
runs::Command check_command(const sim::service::Workload& workload);
runs::Command debug_command(const sim::service::Workload& workload, const runs::Program& program);
runs::Command stage_command(const sim::service::Workload& workload, const runs::Program& program, const hosting::Program& daemon);

}  // namespace simulation
