// apps/lockstep/commands.h: one function per command; each returns the exit code.
#pragma once

#include <string>
#include <vector>

#include "apps/lockstep/arguments.h"

namespace lockstep {

int run_bugs(const Arguments& arguments);
int run_mutate(const Arguments& arguments);
int run_faults(const Arguments& arguments);
int run_check(const Arguments& arguments);
int run_drive(const DriveOptions& options);
int run_bench(const std::vector<std::string>& arguments);  // has a command line of its own: options.h
int run_doctor(const std::vector<std::string>& arguments);  // likewise
int run_snapshot(const std::vector<std::string>& arguments);  // likewise: commands.h
// Of `replay` and `report`, which stands in front of their arguments: whether they are about a member's data directory, and not a trace.
bool is_about_member(const std::vector<std::string>& arguments);
int run_replay(const std::vector<std::string>& arguments);

}  // namespace lockstep
