// apps/lockstep/mutation/planted_bugs.h: what the patches of sim/bugs/ say of themselves.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/mutation/strategies.h"

namespace lockstep {

// Each patch begins with lines `Bug:`, `Issue:`, `Oracle:`, with `Scenario:` unless that is single, and with `Fault:` if it is found only
// where faults of that kind happen. `Trace:` names a regression trace that must fail with it. If that is a run of a service,
// `Simulator: [NAME=VALUE] PATH` names the program that replays it.
struct Bug {
  std::string name;
  std::filesystem::path patch;
  std::string oracle;  // that should catch it
  std::string scenario = "single";
  std::string fault;   // empty: it needs none, or none in particular
  std::string trace;   // in the source tree; empty: none
  std::string hash;    // of the patch
  std::string from;
  std::string simulator{kSimulatorProgram};  // replays the trace; in the build directory
  std::string variable;                      // NAME=VALUE, for a simulator that has several services; empty: none
};

Bug bug_of(const std::filesystem::path& patch, std::string_view text);
// By name; all of them when none is wanted.
std::vector<Bug> find_bugs(const std::filesystem::path& source, const std::vector<std::string>& wanted);

}  // namespace lockstep
