// apps/lockstep/flight/commands.h: the commands on flight recordings. Each gets what stands behind its name, and returns the exit code.
#pragma once

#include <span>
#include <string>

#include "apps/runs/program.h"

namespace lockstep {

// Of `replay` and `report`, which also take traces and data directories.
bool is_about_recording(std::span<const std::string> arguments);

int replay_recording(std::span<const std::string> arguments);
int report_recordings(std::span<const std::string> arguments);
int run_flight(std::span<const std::string> arguments);
int run_stage(const runs::Program& program, std::span<const std::string> arguments);

}  // namespace lockstep
