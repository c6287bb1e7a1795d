// apps/lib/flight/incident/stage_command.h: the command `stage`, for any program that simulates a daemon's code.
#pragma once

#include <functional>

#include "apps/lib/flight/incident/replay_observer.h"
#include "apps/lib/flight/incident/staged_plan.h"
#include "apps/lib/flight/recording.h"
#include "apps/lib/hosting/settings/program.h"
#include "apps/lib/runs/command_table.h"
#include "apps/runs/program.h"
#include "core/base/result.h"
#include "core/node/config.h"

namespace flight::inline lockstep_internal {

struct StageHooks {
  const hosting::Program& daemon;
  Wording wording;
  std::function<base::Result<node::Config>(const Head& head)> config_of;
  StageRequests stage_requests;
  DrawSizes draw_sizes = nullptr;
};

// `program` and the daemon must outlive the entry.
runs::Command stage_command(const runs::Program& program, const StageHooks& hooks);

}  // namespace flight
