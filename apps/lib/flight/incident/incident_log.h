// apps/lib/flight/incident/incident_log.h: collects the last events in the recordings of one cluster, for a report or a simulator plan.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/lib/flight/incident/replay_observer.h"
#include "apps/lib/flight/recording.h"
#include "apps/lib/hosting/replay/player.h"
#include "sim/report/story.h"

namespace flight::inline lockstep_internal {

struct Note {
  enum class Kind : std::uint8_t {
    event,      // `code` is a sim::StoryKind
    sent,       // a raft message; `code` is a sim::MessageKind, and `index` its ordinal on the connection
    read,       // like `sent`
    request,    // `other` is the client's connection, and `index` the call
    answer,     // like `request`
    status,     // like `request`; `code` is an rpc::StatusCode
    gap,        // the member ran no turn in the preceding `index` nanoseconds
    peer_lost,  // a connection with `other` has ended
  };
  Kind kind = Kind::event;
  int code = 0;
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  std::uint64_t other = 0;  // a member
  std::string text{};
  std::string path{};   // the method's path, if the note describes a call
  std::string bytes{};  // the request, or the start of the response
  std::uint64_t turn = 0;
  std::int64_t at = 0;  // nanoseconds since 1970, by the member's clock at its start

  bool is(sim::StoryKind what) const { return kind == Kind::event && code == static_cast<int>(what); }
};

struct IncidentLog {
  Recording recording;
  hosting::Played played;
  std::uint64_t self = 0;        // the member's id
  std::vector<Note> notes;       // by turn
  std::int64_t detail_from = 0;  // before this time, the notes cover only process state, leadership and votes
  std::int64_t end = 0;          // the time of its last turn
};

// The incident is the end of the first recording, or its turn `until_turn`. The others are replayed to that time.
base::Result<std::vector<IncidentLog>> incident_logs_of(const hosting::Program& daemon, const Wording& wording,
                                                        const std::vector<Recording>& recordings, std::uint64_t until_turn);

}  // namespace flight
