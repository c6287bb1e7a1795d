// apps/lib/hosting/daemon/dev/dev_command.h: the command `dev` of every daemon, which runs three members on loopback.
#pragma once

#include <string>
#include <vector>

#include "apps/lib/hosting/settings/program.h"

namespace hosting::inline lockstep_internal {

// `arguments` begin with `dev`. Returns the exit code.
int run_dev_command(const Program& program, std::vector<std::string> arguments);

}  // namespace hosting
