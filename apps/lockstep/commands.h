// apps/lockstep/commands.h: the entries of the command table in main.cc. Each is defined beside the code that reads its flags.
#pragma once

#include "apps/lockstep/arguments.h"
#include "apps/lib/runs/command_table.h"

namespace lockstep {

runs::Command bench_command();
runs::Command doctor_command();
runs::Command export_raw_command();
runs::Command new_command();
runs::Command promote_command();
runs::Command replay_directory_command();
runs::Command report_directory_command();

// These are defined in arguments.cc, and call the functions below, which return the exit code.
runs::Command bugs_command();
runs::Command mutate_command();
runs::Command faults_command();
runs::Command check_command();
runs::Command drive_command();

int run_bugs(const Arguments& arguments);
int run_mutate(const Arguments& arguments);
int run_faults(const Arguments& arguments);
int run_check(const Arguments& arguments);
int run_drive(const DriveOptions& options);

}  // namespace lockstep
