// apps/lockstep/flight/player.h: runs the server's code over a recording, and says whether it came to the recorded end.
#pragma once

#include <cstdint>
#include <string>

#include "apps/flight/recording.h"
#include "apps/lockstep/flight/replay_observer.h"

namespace lockstep {

struct PlayOptions {
  std::uint64_t until_turn = 0;  // it ends behind this one; 0: at the end of the tape
  bool prints_log = false;
  ReplayObserver* replay_observer = nullptr;
};

struct Played {
  enum class End : std::uint8_t {
    recorded,  // the end of the tape, and the same crash if there was one
    early,     // where it was asked to stop
    differs,   // the member did something else than on the tape
    missed,    // it crashed and the recorded one did not, or the other way round
    damaged,   // the tape is
  };
  End end = End::recorded;
  std::string words;  // one sentence
  std::uint64_t turn = 0;
  std::int64_t nanoseconds = 0;  // from the start of the process to that turn
  std::string standing;          // of the member, in lines
  std::string state;             // its hash
  std::string last_lines;        // of its log
  std::string findings;          // of the onlooker

  bool is_faithful() const { return end == End::recorded || end == End::early; }
};

// In a process of its own, which the member may end. An error: the recording cannot be played at all.
base::Result<Played> play(const flight::Recording& recording, const PlayOptions& options);

// In this process, for a debugger: raises SIGTRAP when that turn begins, unless it is 0. Returns only if the recording cannot be played.
base::Error play_here(const flight::Recording& recording, const PlayOptions& options, std::uint64_t trap_turn);

}  // namespace lockstep
