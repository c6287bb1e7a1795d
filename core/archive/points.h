// core/archive/points.h: replays an archive to the point that an operator asks for, or through all of its points.
//
// A *point* is the state between two entries. It is restorable if a base precedes it, and the log between them is whole. An error that
// concerns the archive names the cause, and the last point before it that is restorable.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/replay.h"

namespace archive::inline lockstep_internal {

// ` (revision 7)`, or nothing for a service.
std::string revision_text(std::int64_t revision);

// The last point that the names of the files promise, even if it is not restorable.
base::LogIndex find_end(const History& history);

// These begin at the newest base that leads to the point. They add a warning for each base that they cannot use.
using Warnings = std::vector<std::string>;
base::Result<std::unique_ptr<Replay>> replay_to_index(ReplayHost& host, const History& history, base::LogIndex index, Warnings& warnings);
// Replays the history to the first point with that revision, unless a base already has the revision.
base::Result<std::unique_ptr<Replay>> replay_to_revision(ReplayHost& host, const History& history, std::int64_t revision,
                                                         Warnings& warnings);
// Goes on to the next member's hash, which covers the point. Returns false if the archive has none before a divergence, or cannot be
// replayed that far. After a base that is in doubt, it goes on past the divergence.
base::Result<bool> verify_point(Replay& replay);

// Restorable points that follow each other.
struct Range {
  const File* base = nullptr;  // the first point
  Extent extent;
};
// Returns the ranges that can be restored, judging only by the files' names, headers and trailers. It omits the bases before the last one
// at or before `from`.
std::vector<Range> ranges_of(const History& history, base::LogIndex from = {});
// Returns what is left of the range after its replay has failed at `reached`. That begins at a later base; nullopt if there is none.
std::optional<Range> rest_of(const History& history, const Range& range, base::LogIndex reached);
// What is wrong with the files, judging likewise. A recorded gap is not.
std::vector<std::string> faults_of(const History& history);

// Reads every file of the range, and replays it. Calls `on_point` for each point. Returns the last point.
base::Result<base::LogIndex> verify_range(ReplayHost& host, const History& history, const Range& range,
                                          const std::function<void(Replay&)>& on_point);

}  // namespace archive
