// apps/lockstep/flight/command_line.h: argument handling that the commands for flight recordings share.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/flight/recording.h"
#include "apps/lockstep/flight/incident_log.h"
#include "apps/runs/arguments.h"

namespace lockstep {

// Whether the arguments of `replay` or `report` name a recording, rather than a trace or a data directory.
bool is_about_recording(std::span<const std::string> arguments);

// Opens the recordings that the positional arguments name; fails if there is none. A data directory means its current recording.
base::Result<std::vector<flight::Recording>> recordings_named(const runs::Flags& flags);
base::Result<flight::Recording> recording_named(const runs::Flags& flags);
// Replays the named recordings up to --until, and aligns their clocks.
base::Result<std::vector<IncidentLog>> incident_named(const runs::Flags& flags);
// The directory that holds the recordings if `path` is a data directory, or else `path` itself.
std::string recording_directory_at(const std::string& path);

// The flag's value, which must be at least 1. Returns 0 if the flag is not given and has no default.
base::Result<std::uint64_t> positive_flag(const runs::Flags& flags, std::string_view name);
base::Result<std::string> output_flag(const runs::Flags& flags);

}  // namespace lockstep
