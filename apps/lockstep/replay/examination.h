// apps/lockstep/replay/examination.h: reads a member's files with the code that a member opens them with, and lets no time pass.
//
// No election, no client and no other member: what is told is what the files hold. Each works on a copy in a simulated world.
#pragma once

#include <vector>

#include "apps/lockstep/replay/member_facts.h"
#include "io/sim/volume.h"

namespace lockstep {

LogFacts read_log(const std::vector<io::sim::StoredFile>& files);

// What is applied of entries that the member does not know to be committed. One member alone cannot find out whether they are.
enum class LogEnd : bool { as_known, as_committed };
StateFacts read_state(const std::vector<io::sim::StoredFile>& files, LogEnd end);

// Both, each in a process of its own: code that ends its process over these files says so in `failure`.
ReplayFacts examine(const std::vector<io::sim::StoredFile>& files, LogEnd end);

}  // namespace lockstep
