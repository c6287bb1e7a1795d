// apps/lockstep/flight/command_line.h: what the commands on recordings share.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/flight/recording.h"
#include "apps/lockstep/client/flags.h"
#include "apps/lockstep/flight/incident_log.h"

namespace lockstep {

// Reads the flags and answers --help. An error of `perform` is printed, and the exit code is 2 then.
int run_with_flags(std::span<const std::string> arguments, std::span<const Flag> known, std::string_view usage,
                   const std::function<base::Result<int>(const Flags&)>& perform);

// Those that the words name, at least one. A data directory stands for its current recording.
base::Result<std::vector<flight::Recording>> recordings_named(const Flags& flags);
base::Result<flight::Recording> recording_named(const Flags& flags);
// Replayed, up to --until, and with their clocks aligned.
base::Result<std::vector<IncidentLog>> incident_named(const Flags& flags);
// Where the recordings of this data directory are, or else the path itself.
std::string shelf_at(const std::string& path);

// From 1 on; 0 if the flag is not given.
base::Result<std::uint64_t> positive_flag(const Flags& flags, std::string_view name);
base::Result<std::string> output_flag(const Flags& flags);

}  // namespace lockstep
