// apps/lib/hosting/replay/replay_command.h: the command `replay RECORDING`, of `lockstep` and of every service's daemon.
#pragma once

#include "apps/lib/hosting/replay/replay_listener.h"
#include "apps/lib/hosting/settings/program.h"
#include "apps/lib/runs/command_table.h"

namespace hosting::inline lockstep_internal {

// `program` must outlive the command.
runs::Command replay_command(const Program& program);
// What that command runs. `listener` may be null. Returns the exit code.
base::Result<int> replay(const Program& program, const runs::Flags& flags, ReplayListener* listener);

}  // namespace hosting
