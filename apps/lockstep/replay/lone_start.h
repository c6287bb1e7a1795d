// apps/lockstep/replay/lone_start.h: starts a member on a copy of its files, alone in a simulated world.
//
// It runs the same server as the daemon. The files do not contain the daemon's flags, so the member's name and URLs come from what it has
// published, and all other settings have their defaults. The start is deterministic: the same files give the same turns.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/runs/up_to_crash.h"
#include "apps/lockstep/replay/examination.h"
#include "apps/lockstep/replay/member_facts.h"
#include "core/base/hash.h"
#include "io/sim/volume.h"
#include "sim/report/standing.h"
#include "sim/report/story.h"

namespace lockstep {

enum class StartEnd : std::uint8_t {
  serves,      // it is ready to serve clients
  waits,       // it opened its files, and needs peers for a quorum
  refuses,     // it refused to start, or stopped with an error
  removed,     // it knows that it was removed from its cluster
  crashes,     // its process crashed
  unfinished,  // the run stopped at the requested turn
};
std::string_view to_text(StartEnd end);

struct Start {
  StartEnd end = StartEnd::unfinished;
  std::string why;  // the daemon's message for `refuses`, `removed` and `crashes`
  std::uint64_t turns = 0;
  base::Duration simulated{};
  base::Hash128 digest;
  std::vector<std::string> log;  // in the format of `lockstep replay TRACE --log`
  sim::Story story;
  sim::MachineStanding machine;
};

// Keeps running for a while after the start succeeds or stalls, long enough to find a corrupt page. `attempt` comes from
// runs::run_up_to_crash().
Start start_alone(const std::vector<io::sim::StoredFile>& files, const ReplayFacts& facts, LogEnd end, const runs::Attempt& attempt);

}  // namespace lockstep
