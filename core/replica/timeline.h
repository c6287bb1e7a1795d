// core/replica/timeline.h: records when log entries reached each stage, to show where a slow request waited.
//
// There is no cost per request. Each turn records the highest index that reached a stage, and a lookup finds an entry's time by its index.
// When there are too many points, the older half is thinned out, so older times are less exact.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace replica::inline lockstep_internal {

enum class Milestone : std::uint8_t {
  appended,     // to the log in memory
  write_begun,  // to this member's disk
  synced,       // on that disk
  committed,
};
inline constexpr std::size_t kMilestoneCount = 4;

class Timeline {
 public:
  static constexpr std::size_t kPointsMax = 1024;  // per milestone

  // Records that all entries up to `index` have reached `what` by `now`.
  void reached(Milestone what, base::LogIndex index, base::Instant now) {
    std::vector<Point>& points = points_[static_cast<std::size_t>(what)];
    if (!points.empty() && points.back().index == index) return;
    if (points.size() == kPointsMax) thin_older_half(points);
    points.push_back({index, now});
  }

  // Returns nullopt if the entry has not reached the milestone, or is too old to be recorded.
  std::optional<base::Instant> when(Milestone what, base::LogIndex index) const {
    const std::vector<Point>& points = points_[static_cast<std::size_t>(what)];
    // A leader may have replaced entries, so use the last time that the log grew past this index.
    std::size_t at = points.size();
    while (at > 0 && points[at - 1].index >= index) {
      --at;
      if (at > 0 && points[at - 1].index > points[at].index) break;
    }
    if (at == points.size()) return std::nullopt;
    return points[at].at;
  }

 private:
  struct Point {
    base::LogIndex index;
    base::Instant at;
  };

  static void thin_older_half(std::vector<Point>& points) {
    constexpr std::size_t kThinned = kPointsMax / 2;
    std::size_t kept = 0;
    for (std::size_t i = 1; i < kThinned; i += 2) points[kept++] = points[i];
    points.erase(points.begin() + static_cast<std::ptrdiff_t>(kept), points.begin() + kThinned);
  }

  std::array<std::vector<Point>, kMilestoneCount> points_;
};

}  // namespace replica
