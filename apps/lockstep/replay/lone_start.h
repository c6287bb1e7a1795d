// apps/lockstep/replay/lone_start.h: a member starts on a copy of its files, in a simulated world in which it is alone.
//
// The daemon runs the same server. Its flags are not in the files: what it publishes of itself is taken from there, and the rest has the
// defaults. A function of the files: two starts are the same, turn by turn.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/replay/examination.h"
#include "apps/lockstep/replay/member_facts.h"
#include "apps/runs/up_to_crash.h"
#include "core/base/hash.h"
#include "io/sim/volume.h"
#include "sim/report/standing.h"
#include "sim/report/story.h"

namespace lockstep {

enum class StartEnd : std::uint8_t {
  serves,      // clients, if there were any
  waits,       // its files are open, and it cannot decide alone
  refuses,     // to start, or to go on
  removed,     // its group goes on without it, and it knows
  crashes,     // its code ends the process
  unfinished,  // at the turn up to which it was to run
};
std::string_view to_text(StartEnd end);

struct Start {
  StartEnd end = StartEnd::unfinished;
  std::string why;  // it refuses, was removed, or crashes: the words of the daemon
  std::uint64_t turns = 0;
  base::Duration simulated{};
  base::Hash128 digest;
  std::vector<std::string> log;  // as `lockstep replay TRACE --log` has it
  sim::Story story;
  sim::MachineStanding machine;
};

// Up to a while after it serves, or cannot: a rotten page is found by then. `attempt` as runs::run_up_to_crash() gives it.
Start start_alone(const std::vector<io::sim::StoredFile>& files, const ReplayFacts& facts, LogEnd end, const runs::Attempt& attempt);

}  // namespace lockstep
