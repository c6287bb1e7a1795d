// apps/daemon/usage.h: what --help prints.
#pragma once

#include <string>

#include "apps/daemon/program.h"

namespace shell {

std::string help_text(const Program& program);

}  // namespace shell
