// storage/wal/salvage.h: what can be saved of a WAL that recover() refuses as damaged (docs/formats/wal.md, "Dropping damaged history").
//
// Most of a log is history, which the store holds too. A segment's anchor says where the log would begin without the older segments. They
// can go if the store is durable up to that anchor, and everything from that segment on is intact.
#pragma once

#include <string>
#include <vector>

#include "io/disk.h"
#include "io/random.h"
#include "storage/wal/judge.h"

namespace wal::inline lockstep_internal {

struct Salvage {
  Identity identity;                 // none if no header is readable
  std::string configuration;         // the newest in any readable batch; may be empty
  std::vector<std::string> history;  // the paths that drop_history() would remove
  SegmentNumber first_kept;          // 0 if it cannot repair the log
};

// Finds out what can be saved of a damaged WAL, and changes nothing. Call it in a worker's job.
base::Result<Salvage> salvage(io::Disk& disk, const Options& options);
// Call it in a worker's job. Afterwards recover() opens the log.
base::Status drop_history(io::Disk& disk, io::Random& random, const Options& options);

// Their parts that need no disk. The first batch of the result starts at its anchor, or later.
base::Result<Judged> judge_without_history(std::string_view directory, const std::vector<FoundSegment>& found);
base::Result<Salvage> salvage_of(std::string_view directory, const std::vector<FoundSegment>& found);

}  // namespace wal
