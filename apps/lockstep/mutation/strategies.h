// apps/lockstep/mutation/strategies.h: the ways in which `bugs` and `mutate` search, and the share of CPU time that each gets.
#pragma once

#include <array>
#include <string_view>

namespace lockstep {

struct Strategy {
  std::string_view name;
  std::string_view scenario;  // as a planted bug names it; empty for a test program, which applies to all
  std::string_view program;   // in the build directory
  // A simulator's flags. Or a test program's command, in which $program, $seed and $seconds are set.
  std::string_view command;
  unsigned weight;                 // follows docs/internals/scoreboard.md
  std::string_view variable = {};  // NAME=VALUE, for a simulator that has several services, or for the command
  bool is_of_properties = false;   // it runs the property tests of a program that has unit tests too; only `mutate` uses it
};

// `cases` sets how many random cases of each property take about one second.
constexpr Strategy properties_of(std::string_view program, std::string_view cases) {
  constexpr std::string_view kCommand = "RC_PARAMS=\"seed=$seed max_success=$((seconds * cases)) noshrink=1\" $program -ts=property";
  return {"properties", "", program, kCommand, 1, cases, true};
}

inline constexpr std::string_view kSimulatorProgram = "apps/lockstep/lockstep";

inline constexpr std::array<Strategy, 46> kStrategies = {{
    {"raft alone", "", "core/raft/raft_nemesis_test", "$program --seed $((seed * 1000)) --steps $((seconds * 1000000))", 2},
    {"state model", "", "sim/etcd/state_model_test", "RC_PARAMS=\"seed=$seed max_success=$((seconds * 60)) noshrink=1\" $program", 1},
    {"focused", "cluster", kSimulatorProgram, "--scenario cluster --focused", 5},
    {"sweep", "cluster", kSimulatorProgram, "--scenario cluster --sweep", 2},
    {"seeds", "cluster", kSimulatorProgram, "--scenario cluster", 8},
    {"sparse", "cluster", kSimulatorProgram, "--scenario sparse", 3},
    {"focused sparse", "cluster", kSimulatorProgram, "--scenario sparse --focused", 3},
    {"focused", "single", kSimulatorProgram, "--scenario single --focused", 3},
    {"sweep", "single", kSimulatorProgram, "--scenario single --sweep", 1},
    {"seeds", "single", kSimulatorProgram, "--scenario single", 6},
    {"sparse", "single", kSimulatorProgram, "--scenario sparse", 1},
    {"focused", "membership", kSimulatorProgram, "--scenario membership --focused", 3},
    {"sweep", "membership", kSimulatorProgram, "--scenario membership --sweep", 1},
    {"seeds", "membership", kSimulatorProgram, "--scenario membership", 3},
    {"seeds", "checks", kSimulatorProgram, "--scenario checks", 2},
    {"seeds", "rot", kSimulatorProgram, "--scenario rot", 1},
    {"seeds", "discovery", kSimulatorProgram, "--scenario discovery", 1},
    {"seeds", "import", kSimulatorProgram, "--scenario import", 1},
    {"seeds", "disaster", kSimulatorProgram, "--scenario disaster", 1},
    {"seeds", "lineage", kSimulatorProgram, "--scenario lineage", 1},
    {"seeds", "repair", kSimulatorProgram, "--scenario repair", 2},
    {"seeds", "standby", kSimulatorProgram, "--scenario standby", 1},
    {"seeds", "archive", kSimulatorProgram, "--scenario archive", 1},
    {"seeds", "renewal", kSimulatorProgram, "--scenario renewal", 1},
    {"seeds", "life", kSimulatorProgram, "--scenario life", 1},
    {"seeds", "service", "apps/examples/queue/jobs_sim", "", 2},
    {"sweep", "service", "apps/examples/queue/jobs_sim", "--sweep", 1},
    // These services have the features that the queue lacks, so bugs and mutants of core/service need them.
    {"seeds", "features", "property_tests/process/service/features_sim", "--scenario cluster", 3},
    {"seeds", "features", "property_tests/process/service/features_sim", "--scenario crashes", 3},
    {"seeds", "features", "property_tests/process/service/features_sim", "--scenario archive", 1},
    {"seeds", "features", "property_tests/process/service/features_sim", "--scenario divergence", 1},
    {"seeds", "features", "property_tests/process/service/features_sim", "--scenario limits", 1},
    {"seeds", "features", "property_tests/process/service/accounts_sim", "--scenario life", 2},
    {"seeds", "features", "property_tests/process/service/keys_sim", "--scenario life", 2},
    {"seeds", "features", "property_tests/process/service/reminders_sim", "--scenario life", 2},
    {"seeds", "features", "property_tests/process/evolution/profiles_sim", "--scenario life", 2},
    {"seeds", "features", "property_tests/process/evolution/profiles_sim", "--scenario life", 2, "STOCK=1"},
    {"seeds", "features", "property_tests/process/evolution/profiles_sim", "--scenario life", 1, "PROFILES_LAST=1"},
    {"seeds", "features", "property_tests/process/service/features_sim", "--scenario life", 3},
    {"seeds", "features", "property_tests/process/service/features_sim", "--scenario lineage", 1},
    {"seeds", "features", "property_tests/process/service/accounts_sim", "--scenario cluster", 2},
    properties_of("storage/wal/wal_test", "cases=6000"),
    properties_of("storage/sqlite/sqlite_backend_test", "cases=90"),
    properties_of("storage/mvcc/mvcc_test", "cases=90"),
    properties_of("core/archive/archive_test", "cases=2500"),
    properties_of("core/service/service_member_test", "cases=300"),
}};

}  // namespace lockstep
