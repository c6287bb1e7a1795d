// core/archive/target.h: gets from what an operator asks for to one point of one history. The commands and the simulator share it.
//
// Invariants:
//   - A history is used only if the operator has named it, or if no other one can be meant.
//   - A replay is returned only at exactly the requested point. Its history has one source, and it has left out no entry since its base.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/points.h"

namespace archive::inline lockstep_internal {

// With none of the first three, it is the end of the history.
struct Target {
  std::optional<base::LogIndex> index = {};
  std::optional<std::int64_t> revision = {};
  std::optional<base::WallTime> time = {};
  std::optional<std::uint64_t> history = {};  // its name or its number
};

// `2 (etcd, cluster cdf818194e3a8c32, lineage 5b1c09e2; up to index 7 at 2026-03-01T12:00:00Z)`
std::string history_text(const History& history);

// Whether the history may have writes that the next one of its archive lacks: the cluster was restored, founded anew, or went back.
// Requires: `history` is an element of `histories`, which is a whole catalog.
bool is_abandoned(const std::vector<History>& histories, const History& history);

// Returns the one that is named, or else the newest. Requires: `histories` is a whole catalog.
base::Result<const History*> choose_history(io::Disk& archive, const std::vector<History>& histories, std::optional<std::uint64_t> named);

struct Point {
  const History* history = nullptr;
  std::optional<base::LogIndex> index = {};  // nullopt: only the replay finds it, by the revision
  std::int64_t revision = 0;
  base::WallTime complete_until = {};  // set if the target is a time: no later entry was committed before this
};
base::Result<Point> find_point(io::Disk& archive, const std::vector<History>& histories, const Target& target);
base::Result<std::unique_ptr<Replay>> replay_to(ReplayHost& host, const Point& point, Warnings& warnings);

}  // namespace archive
