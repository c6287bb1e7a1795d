// core/archive/upkeep.h: reads the files that an archive relies on, and removes those that have expired. Its calls block.
//
//   idle -> verifying the oldest base that must stay -> (removing) -> verifying the newest base and the log after it -> idle
//
// Invariant: an expired file (expiry.h) is removed only after the base that replaces it has been read and found whole.
//
// A crash between two removals leaves log files without a base, which the next pass removes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/expiry.h"

namespace archive::inline lockstep_internal {

// A file that does not exist counts as removed.
base::Status remove_file(io::Disk& disk, const std::string& name);

class Upkeep {
 public:
  // With a retention of 0 nothing expires.
  Upkeep(io::Disk& disk, base::Duration retention, std::uint64_t step_bytes)
      : disk_(disk), retention_(retention), step_bytes_(step_bytes) {}

  // Begins a pass over a whole catalog. `current` is the number of the history that the archiver writes.
  base::Status begin(std::vector<History> histories, std::uint32_t current, const ArchiveTime& now);
  bool is_idle() const { return unread_.empty(); }
  bool is_expiring() const { return expiry_.has_value(); }

  // Reads about `step_bytes`. Returns a file that it has found damaged or missing. Requires: !is_idle().
  base::Result<std::optional<FileName>> step();
  // What this process has found, by the file's name.
  const std::map<std::string, std::string>& damage() const { return damage_; }
  bool is_sound(const File& file) const { return !file.damage && !damage_.contains(to_text(file.name)); }

 private:
  base::Result<bool> read_some();
  base::Status remove_expired(const Expiry& expiry);

  io::Disk& disk_;
  const base::Duration retention_;
  const std::uint64_t step_bytes_;
  std::deque<FileName> unread_;
  std::optional<FileReader> reader_;  // reads the first file in `unread_`
  std::optional<Expiry> expiry_;      // while that file is the base that it keeps
  std::map<std::string, std::string> damage_;
};

}  // namespace archive
