// apps/lockstep/replay/replay_text.h: formats the results of replaying a data directory as text or JSON.
#pragma once

#include <string>

#include "apps/lockstep/replay/directory_copy.h"
#include "apps/lockstep/replay/lone_start.h"
#include "apps/lockstep/replay/member_facts.h"

namespace lockstep {

struct Replay {
  const std::string& directory;  // as it was given
  const DirectoryCopy& copy;
  const ReplayFacts& facts;
  LogEnd end;
  const Start& start;
};

// One sentence that says whether the member starts, and if not, why.
std::string answer_of(const Replay& replay);
// That sentence, followed by one fact per line. This text and the JSON end with a newline.
std::string text_of(const Replay& replay);
enum class WithLog : bool { no, yes };
std::string json_text(const Replay& replay, WithLog log);

}  // namespace lockstep
