// apps/lib/hosting/replay/arguments.h: the arguments of commands that read flight recordings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/flight/recording.h"
#include "apps/lib/runs/flags.h"

namespace hosting::inline lockstep_internal {

// Opens the recordings that the positional arguments name; fails if there is none. A data directory means its current recording.
base::Result<std::vector<flight::Recording>> recordings_named(const runs::Flags& flags);
base::Result<flight::Recording> recording_named(const runs::Flags& flags);
// The directory that holds the recordings if `path` is a data directory, or else `path` itself.
std::string recording_directory_at(const std::string& path);

// The flag's value, which must be at least 1. Returns 0 if the flag is not given and has no default.
base::Result<std::uint64_t> positive_flag(const runs::Flags& flags, std::string_view name);

}  // namespace hosting
