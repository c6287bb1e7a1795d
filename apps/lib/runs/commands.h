// apps/lib/runs/commands.h: one function per command; each returns the exit code.
#pragma once

#include <string>
#include <string_view>

#include "apps/lib/runs/arguments.h"
#include "apps/runs/program.h"
#include "core/base/result.h"
#include "sim/plan/trace.h"

namespace runs::inline lockstep_internal {

int run_sim(const Program& program, const Arguments& arguments);
int run_replay(const Program& program, const Arguments& arguments);
int run_until(const Program& program, const Arguments& arguments, const sim::Trace& trace);  // replay with --until
int run_report(const Program& program, const Arguments& arguments);
int run_shrink(const Program& program, const Arguments& arguments);
int run_compare(const Program& program, const Arguments& arguments);

// Says on stderr what is wrong with the command line or a file; returns the exit code for that.
int refuse(const Program& program, const base::Error& error);
// Null if the program has no such scenario.
const sim::Scenario* find_scenario(const Program& program, std::string_view name);
// Ends the process with exit code 2 for another name.
const sim::Scenario& scenario_named(const Program& program, const std::string& name);
base::Result<sim::Trace> read_trace(const std::string& path);
// Also fails if the trace is one of another service, or of etcd.
base::Result<sim::Trace> read_own_trace(const Program& program, const std::string& path);

}  // namespace runs
