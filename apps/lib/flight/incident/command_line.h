// apps/lib/flight/incident/command_line.h: argument handling that the commands for flight recordings share.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "apps/lib/flight/incident/incident_log.h"
#include "apps/lib/flight/recording.h"
#include "apps/lib/hosting/replay/arguments.h"
#include "apps/lib/runs/arguments.h"

namespace flight::inline lockstep_internal {

// Whether the arguments of `replay` or `report` name a recording, rather than a trace or a data directory.
bool is_about_recording(std::span<const std::string> arguments);

// Replays the named recordings up to --until, and aligns their clocks.
base::Result<std::vector<IncidentLog>> incident_named(const hosting::Program& daemon, const Wording& wording, const runs::Flags& flags);
base::Result<std::string> output_flag(const runs::Flags& flags);

}  // namespace flight
