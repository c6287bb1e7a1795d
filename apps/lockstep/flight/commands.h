// apps/lockstep/flight/commands.h: the table entries of the commands that read flight recordings.
#pragma once

#include "apps/lib/runs/command_table.h"
#include "apps/runs/program.h"

namespace lockstep {

runs::Command flight_list_command();
runs::Command flight_save_command();
runs::Command flight_export_command();
runs::Command replay_recording_command();
runs::Command report_recording_command();
runs::Command stage_command(const runs::Program& program);  // `program` must outlive the entry

}  // namespace lockstep
