// apps/runs/program.h: what a program is that simulates: its scenarios, and the commands that run them.
//
//   int main(int argc, char** argv) { return runs::run(program, argc, argv); }
//
// Which tenant the scenarios are of is their business.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sim/tenant.h"

namespace runs::inline lockstep_internal {

struct Program {
  std::string name;
  std::string build;  // versions of our code and of the libraries on which a run depends; stands in traces
  std::vector<std::unique_ptr<sim::Scenario>> scenarios;  // the first is meant where none is named
  bool runs_etcd = true;  // false: summaries omit the coverage probes of etcd's code
  // The share of a campaign's CPU time that each scenario gets, by name. A scenario that is not listed has the weight 4.
  std::map<std::string, unsigned> weights = {};
};

// The `build` of a trace. For a service it also identifies the executable, which has the user's code.
std::string trace_build(const Program& program);

// `sim`, `campaign`, `merge`, `replay`, `shrink`, `report` or `compare`.
bool is_command(std::string_view word);
// One line for each of them. run() also answers `--help`, `COMMAND --help` and `help COMMAND`.
std::string usage(const Program& program);
// Performs the command that is argv[1]. The exit code: 0 all is well, 1 a run failed, 2 the command line or a file is wrong.
int run(const Program& program, int argc, const char* const* argv);

}  // namespace runs
