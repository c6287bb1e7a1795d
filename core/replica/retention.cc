#include "core/replica/retention.h"

#include <algorithm>

#include "core/base/assert.h"

namespace replica::inline lockstep_internal {

// The limit for the log in memory and on disk. On a nearly full disk it is only a few segments, so lagging followers may need a snapshot.
std::uint64_t Retention::bytes_max() const {
  constexpr std::uint64_t kSegments = 4;
  return machine_.is_short_of_space() ? std::min(options_.kept_bytes_max, kSegments * options_.wal.segment_bytes) : options_.kept_bytes_max;
}

bool Retention::is_past(std::uint64_t eighths) const {
  return log_.entry_count() * 8 > options_.kept_entries_max * eighths || log_.size_bytes() * 8 > bytes_max() * eighths;
}

// A cluster drops only entries beyond half of the limits; a follower that needs those gets a snapshot. Above half of the byte limit it
// drops everything that the store has, however large the entries are. An idle store reports no more progress, so a log that was still full
// then would stay full.
std::optional<base::LogIndex> Retention::surplus_through(base::LogIndex durable, bool is_alone) const {
  const bool crowded = is_past(4);
  if (!is_alone && !crowded) return std::nullopt;
  const base::LogIndex dropped = log_.last_dropped().index;
  durable = std::max(durable, dropped);
  const std::uint64_t durable_entries = durable.since(dropped);
  const std::uint64_t half_of_them = std::min(log_.entry_count(), options_.kept_entries_max / 2);
  const std::uint64_t catch_up = !is_alone ? half_of_them : crowded ? 0 : options_.catch_up_entries;
  base::LogIndex through = dropped.plus(durable_entries - std::min(durable_entries, catch_up));
  // A single member has no followers, so on a nearly full disk it retains only one segment.
  const bool gives_way = is_alone && machine_.is_short_of_space();
  if (!is_alone || gives_way) {
    const std::uint64_t kept = gives_way ? options_.wal.segment_bytes : bytes_max() / 2;
    through = std::max(through, std::min(durable, log_.surplus_through(kept)));
  }
  ASSERT(through <= durable);
  const std::uint64_t count = through.since(dropped);
  if (count < options_.truncate_step_entries && !((crowded || gives_way) && count > 0)) return std::nullopt;
  return through;
}

}  // namespace replica
