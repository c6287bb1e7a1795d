// storage/sqlite/space_guard.h: whether the disk has room for more data, or only for what ends the shortage.
//
// What was taken already still has to reach the files, and to end a shortage takes room itself: a compaction goes through `-wal`, and the
// log needs its next segment. So new data is refused while that much is left, and not when a write fails.
#pragma once

#include <cstdint>

#include "storage/sqlite/backend.h"

namespace sqlite {

struct Sizes;

// What a job found when it ended.
struct Space {
  std::uint64_t free_bytes = 0;  // of the disk
  std::uint64_t db_bytes = 0;    // of the files, as they are
  std::uint64_t wal_bytes = 0;
};

class SpaceGuard {
 public:
  explicit SpaceGuard(const BackendOptions& options) : options_(options) {}

  void measure(const Space& space) { space_ = space; }
  // `row_bytes`: applied and not in the files yet, or about to come.
  bool has_room_for(std::uint64_t row_bytes, const Sizes& sizes) const { return space_.free_bytes >= needed(row_bytes, sizes); }
  // Nearly full: who can do with less shall.
  bool is_tight(std::uint64_t row_bytes, const Sizes& sizes) const {
    return space_.free_bytes < needed(row_bytes, sizes) + 2 * options_.free_bytes_min;
  }
  // To what `-wal` grows before a checkpoint on a disk that is nearly full.
  std::uint64_t tight_wal_bytes() const;

 private:
  std::uint64_t needed(std::uint64_t row_bytes, const Sizes& sizes) const;

  const BackendOptions& options_;
  Space space_{UINT64_MAX, 0, 0};  // nobody has looked yet
};

}  // namespace sqlite
