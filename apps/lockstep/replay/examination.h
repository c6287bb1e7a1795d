// apps/lockstep/replay/examination.h: reads a member's files with the member's own startup code, without running the member.
//
// There are no elections, clients or peers, so the results reflect only the files. Each function works on a copy in a simulated world.
#pragma once

#include <vector>

#include "apps/lockstep/replay/member_facts.h"
#include "io/sim/volume.h"

namespace lockstep {

LogFacts read_log(const std::vector<io::sim::StoredFile>& files);

// Whether to apply the entries that the member does not know to be committed. A member cannot determine that without its peers.
enum class LogEnd : bool { as_known, as_committed };
StateFacts read_state(const std::vector<io::sim::StoredFile>& files, LogEnd end);

// Runs read_log() and read_state(), each in a child process. A crash is reported in `failure`.
ReplayFacts examine(const std::vector<io::sim::StoredFile>& files, LogEnd end);

}  // namespace lockstep
