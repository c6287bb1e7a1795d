// apps/lockstep/replay/directory_kind.h: checks whether a path is a member's data directory.
#pragma once

#include <string>

#include "core/base/result.h"

namespace lockstep {

// An error describes what the path is instead, and suggests the right path or command.
base::Status check_data_directory(const std::string& path);

}  // namespace lockstep
