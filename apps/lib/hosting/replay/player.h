// apps/lib/hosting/replay/player.h: replays a recording through the server's code, and reports whether the replay reached the recorded end.
#pragma once

#include <cstdint>
#include <string>

#include "apps/lib/flight/recording.h"
#include "apps/lib/hosting/replay/replay_listener.h"
#include "apps/lib/hosting/settings/program.h"

namespace hosting::inline lockstep_internal {

struct PlayOptions {
  std::uint64_t until_turn = 0;  // stop after this turn; 0: at the end of the recording
  bool prints_log = false;
  ReplayListener* replay_observer = nullptr;
};

struct Played {
  enum class End : std::uint8_t {
    recorded,  // reached the end of the recording, with the same crash if there was one
    early,     // stopped at the requested turn
    differs,   // the member's calls differ from the recorded ones
    missed,    // only one of the replay and the recording crashed
    damaged,   // the recording is damaged
  };
  End end = End::recorded;
  std::string words;  // one sentence
  std::uint64_t turn = 0;
  std::int64_t nanoseconds = 0;  // from the start of the process to that turn
  std::string standing;          // the member's Raft state, as lines of text
  std::string state;             // the hash of its state machine
  std::string last_lines;        // the end of the member's log output
  std::string findings;          // from the ReplayListener

  bool is_faithful() const { return end == End::recorded || end == End::early; }
};

// Fails with advice if the recording comes from another service, whose code `program` does not have.
base::Status check_replayable(const Program& program, const flight::Recording& recording);

// Replays in a child process, because the member may crash. Fails only if the recording cannot be replayed at all.
base::Result<Played> play(const Program& program, const flight::Recording& recording, const PlayOptions& options);

// Replays in this process, for a debugger. Raises SIGTRAP when `trap_turn` begins, unless it is 0. Returns only if the recording cannot be
// replayed.
base::Error play_here(const Program& program, const flight::Recording& recording, const PlayOptions& options, std::uint64_t trap_turn);

}  // namespace hosting
