// apps/lockstep/replay/replay_text.h: what a replay of a data directory found, for people and for programs.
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

// One sentence: does it start, and if not, why?
std::string answer_of(const Replay& replay);
// That, and a fact a line. With the end of the last line, and so below.
std::string text_of(const Replay& replay);
enum class WithLog : bool { no, yes };
std::string json_text(const Replay& replay, WithLog log);

}  // namespace lockstep
