// apps/lockstep/arguments.h: the parsed command lines of bugs, mutate, faults and check.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/lockstep/drive/options.h"
#include "apps/lib/runs/arguments.h"

namespace lockstep {

struct Arguments {
  runs::Seeds seeds;
  unsigned jobs = 1;
  bool json = false;
  std::string output;              // of check: where to write what was generated
  std::uint32_t generate = 0;      // of check: operations of a history made up; 0: there is a file
  std::string source = ".";        // of bugs, mutate and faults: the source tree
  std::string work;                // of bugs and mutate: where builds go
  std::uint64_t count = 100;       // of mutate: mistakes
  std::uint64_t bases = 0;         // of bugs: how often each is searched for, from seeds of their own; 0: once, from `seeds`
  std::uint64_t cpu_seconds_max = 300;  // of bugs: of one search; of mutate: of the simulator for each mistake, 60 unless told
  bool without_fault = false;      // of bugs: each without the kind of fault that it needs
  bool guided = false;             // of bugs: use only the sweep
  bool until_oracle = false;       // of bugs: go on until the oracle that the patch names fails
  bool only_traces = false;        // of bugs: check their regression traces, and search for nothing
  std::vector<std::string> files;  // of check: a history; of bugs: names; of mutate: paths; of faults: summaries
};

}  // namespace lockstep
