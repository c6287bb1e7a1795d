// lockstep: the tool. One command a word; `lockstep --help` lists them.
#include <algorithm>
#include <cstdio>
#include <string>
#include <vector>

#include "apps/lockstep/arguments.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/commands.h"
#include "apps/lockstep/flight/commands.h"
#include "apps/runs/program.h"
#include "sim/etcd/discovery/newcomers.h"
#include "sim/etcd/scenario/checks.h"
#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/etcd/scenario/single.h"

namespace {

runs::Program this_program() {
  runs::Program program{"lockstep", LOCKSTEP_BUILD, {}};
  program.scenarios.push_back(sim::etcd::make_single());
  program.scenarios.push_back(sim::etcd::make_rot());
  program.scenarios.push_back(sim::etcd::make_checks());
  program.scenarios.push_back(sim::etcd::make_cluster());
  program.scenarios.push_back(sim::etcd::make_membership());
  program.scenarios.push_back(sim::etcd::make_discovery());
  program.scenarios.push_back(sim::etcd::make_steady(20));
  program.scenarios.push_back(sim::etcd::make_steady(40));
  program.scenarios.push_back(sim::etcd::make_steady(200));
  return program;
}

}  // namespace

int main(int argc, char** argv) {
  const runs::Program program = this_program();
  const std::string first = argc > 1 ? argv[1] : "";
  if (first == "--help" || first == "-h" || first == "help") {
    std::printf("%s%s", runs::usage(program).c_str(), lockstep::usage().c_str());
    return 0;
  }
  if (first == "--version") {
    std::printf("%s\n", program.build.c_str());
    return 0;
  }
  const std::vector<std::string> rest(argv + std::min(argc, 2), argv + argc);
  if (first == "replay" && lockstep::is_about_recording(rest)) return lockstep::replay_recording(rest);
  if (first == "report" && lockstep::is_about_recording(rest)) return lockstep::report_recordings(rest);
  if (first == "flight") return lockstep::run_flight(rest);
  if (first == "stage") return lockstep::run_stage(program, rest);
  if (const std::vector<std::string> all(argv + 1, argv + argc); lockstep::is_about_member(all)) return lockstep::run_replay(all);
  if (runs::is_command(first)) return runs::run(program, argc, argv);
  if (first == "bench") return lockstep::run_bench(rest);
  // As in etcdctl, flags may stand in front of these.
  if (const std::vector<std::string> line = lockstep::command_first({argv + std::min(argc, 1), argv + argc}); !line.empty()) {
    if (line[0] == "doctor") return lockstep::run_doctor({line.begin() + 1, line.end()});
    if (line[0] == "snapshot") return lockstep::run_snapshot({line.begin() + 1, line.end()});
  }
  const base::Result<lockstep::Arguments> arguments = lockstep::parse_arguments(argc, argv);
  if (!arguments) {
    std::fprintf(stderr, "lockstep: %s (see `lockstep --help`)\n", arguments.error().detail.c_str());
    return 2;
  }
  if (arguments->command == "check") return lockstep::run_check(*arguments);
  if (arguments->command == "drive") return lockstep::run_drive(arguments->drive);
  if (arguments->command == "faults") return lockstep::run_faults(*arguments);
  if (arguments->command == "mutate") return lockstep::run_mutate(*arguments);
  return lockstep::run_bugs(*arguments);
}
