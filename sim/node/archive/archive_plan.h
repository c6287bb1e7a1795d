// sim/node/archive/archive_plan.h: the lines of a client that runs an archiver, and the faults of its machine.
//
//   archive POLL FILE BASE RETENTION   its options, all in milliseconds; without this line the client runs no archiver
//   archive-kill MILLISECONDS          its process is killed, and starts again after this time
//   archive-power MILLISECONDS         likewise, but its machine loses power
//   archive-pause MILLISECONDS         it executes nothing for this time
//   archive-full MILLISECONDS          its disk is full
//   archive-errors MILLISECONDS        writes, syncs, renames and removals fail now and then
//   archive-ahead MILLISECONDS         its wall clock is 400 days ahead
//   archive-behind MILLISECONDS        it is 77 hours behind
//   archive-replace MILLISECONDS       as archive-kill, but its files go to a bucket, and it starts with an empty directory
#pragma once

#include <cstdint>
#include <optional>

#include "core/archive/archiver.h"
#include "io/sim/decisions.h"
#include "sim/plan/plan.h"

namespace sim::inline lockstep_internal {

struct ArchiveLine {
  enum class Kind : std::uint8_t { start, kill, power, pause, full, errors, ahead, behind, replace };
  Kind kind = Kind::start;
  base::Duration at{};
  base::Duration lasting{};               // the duration of a fault
  archive::ArchiverOptions options = {};  // the options of `start`, without the members
};

// Returns nullopt for a line of another kind.
base::Result<std::optional<ArchiveLine>> parse_archive_line(const Operation& line);

// Adds the client. Call it after the members' faults are drawn.
void draw_archiver(io::sim::Decisions& decisions, Plan& plan);

}  // namespace sim
