// core/archive/times.h: finds the point of an archive that belongs to a time.
//
// Entries have no time. Each batch is a *report*: the member had applied an index when the archiver received it, and for a linearizable
// poll no later one when the archiver sent it. Clocks can jump, so the search relies on the order of the reports:
//   - It ignores a report whose time the member's clock has disputed, or that is dated well before an earlier one.
//   - It takes no report that follows the first one after the time.
#pragma once

#include <span>

#include "core/archive/catalog.h"

namespace archive::inline lockstep_internal {

struct PointInTime {
  const History* history = nullptr;
  base::LogIndex index;           // all entries up to this one were committed before the time,
  base::WallTime complete_until;  // and no later one before this
};

// Fails if the archive does not know the time to within kTimeTolerance, or has two candidates for it.
base::Result<PointInTime> find_time(io::Disk& archive, std::span<const History> histories, base::WallTime time);

}  // namespace archive
