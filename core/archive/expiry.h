// core/archive/expiry.h: decides which files of an archive have expired. It reads no file, and removes none.
//
// Invariants:
//   - A file expires only if a later base of the same archive replaces it, which is not in doubt (History::doubt_at()).
//   - That base has been in the archive for the whole retention, in running time (log.proto). No jump of the wall clock makes it older.
//   - The last point of an abandoned history (target.h) stays, because it may be the only copy of its writes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/archive/catalog.h"

namespace archive::inline lockstep_internal {

struct ArchiveTime {
  base::WallTime wall;
  std::int64_t running = 0;
};

struct Expiry {
  FileName kept;                  // the oldest base that must stay; the caller must find it whole before it removes anything
  std::vector<FileName> expired;  // not empty; in the order of list_files()
};

// What is known about an archive's directory.
struct Inventory {
  const std::vector<History>& histories;  // a whole catalog; a file that is known to be damaged has its `damage`
  const History& current;                 // the one of `histories` that the archiver writes
  ArchiveTime now;
  base::Duration retention;  // 0: nothing expires
};

// `names` are the directory's files, in the order of list_files(). The catalog omits log files that overlap others.
std::optional<Expiry> find_expired(const Inventory& directory, const std::vector<FileName>& names);

// `copied` are the files of a copy of the directory, such as a bucket. A file that the directory merely lacks does not expire: the copy may
// be the only one. So the directory must show the base that replaces the file, in the same history, and the copy must have that base too.
std::optional<Expiry> find_expired_in_copy(const Inventory& directory, const std::vector<FileName>& names, std::vector<FileName> copied);

}  // namespace archive
