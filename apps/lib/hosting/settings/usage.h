// apps/lib/hosting/settings/usage.h: what --help and --help-all print.
#pragma once

#include <string>

#include "apps/lib/hosting/settings/program.h"

namespace hosting::inline lockstep_internal {

// lockstepd lists all flags, as etcd does. A service lists its own, and those that most clusters need.
std::string help_text(const Program& program);
// All flags of a service, under headings.
std::string full_help_text(const Program& program);

}  // namespace hosting
