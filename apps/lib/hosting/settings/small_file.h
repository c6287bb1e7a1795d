// apps/lib/hosting/settings/small_file.h: reads a file that a flag names, in limited time and memory.
#pragma once

#include <string>

#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Reads at most 1 MiB. Pipes work, as in `--config-file <(command)`, if their writer finishes within a few seconds. The error gives the
// reason without the path.
base::Result<std::string> read_small_file(const std::string& path);

}  // namespace hosting
