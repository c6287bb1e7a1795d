// apps/lib/settings/usage.h: what --help prints.
#pragma once

#include <string>

#include "apps/lib/settings/program.h"

namespace hosting::inline lockstep_internal {

std::string help_text(const Program& program);

}  // namespace hosting
