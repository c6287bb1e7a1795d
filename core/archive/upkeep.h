// core/archive/upkeep.h: reads the files that an archive relies on, and removes those that have expired. Its calls block.
//
//   idle -> verifying the oldest base that must stay -> (removing) -> verifying the newest base and the log after it -> idle
//
// Invariants:
//   - A file is removed only after a later base of the same archive has been read and found whole.
//   - That base has been in the archive for the whole retention, in running time (log.proto). No jump of the wall clock makes it older.
//   - The last point of an abandoned history (target.h) stays, because it may be the only copy of its writes.
//
// A crash between two removals leaves log files without a base, which the next pass removes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/archive/catalog.h"

namespace archive::inline lockstep_internal {

struct ArchiveTime {
  base::WallTime wall;
  std::int64_t running = 0;
};

// A file that does not exist counts as removed.
base::Status remove_file(io::Disk& disk, const std::string& name);

class Upkeep {
 public:
  // With a retention of 0 nothing expires.
  Upkeep(io::Disk& disk, base::Duration retention) : disk_(disk), retention_(retention) {}

  // Begins a pass. `current` is the one of `histories` that the archiver writes.
  void begin(const std::vector<History>& histories, const History& current, const ArchiveTime& now);
  bool is_idle() const { return unread_.empty(); }
  bool is_expiring() const { return oldest_needed_.has_value(); }

  // Reads a few megabytes, so that the log does not wait. Returns a file that it has found damaged or missing. Requires: !is_idle().
  base::Result<std::optional<FileName>> step();
  // What this process has found, by the file's name.
  const std::map<std::string, std::string>& damage() const { return damage_; }
  bool is_sound(const File& file) const { return !file.damage && !damage_.contains(to_text(file.name)); }

 private:
  const File* newest_expired_base(const std::vector<History>& histories, const History& current, const ArchiveTime& now) const;
  base::Result<bool> read_some();
  base::Status remove_before(const FileName& kept);

  io::Disk& disk_;
  const base::Duration retention_;
  std::deque<FileName> unread_;
  std::optional<FileReader> reader_;       // reads the first file in `unread_`
  std::optional<FileName> oldest_needed_;  // likewise, while older files wait for their removal
  std::set<std::uint32_t> abandoned_;      // the numbers of the histories that no later base replaces
  std::map<std::string, std::string> damage_;
};

}  // namespace archive
