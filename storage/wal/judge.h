// storage/wal/judge.h: what the segments of a log say together: the log, or the damage.
//
// A pure function, so that every damage can be tried in a table.
#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "storage/wal/scan.h"

namespace wal::inline lockstep_internal {

struct FoundSegment {
  SegmentNumber number;
  base::Result<SegmentScan> scan;
};

// Of a log that is not damaged.
struct Judged {
  std::vector<ScannedBatch> batches;  // not empty; numbers consecutive; those that a restart wrote again only once
  BatchNumber batches_end;            // behind the last of them
  BatchNumber proven;                 // every batch below was durable; invariant: <= batches_end
  std::vector<SegmentHeader> headers;  // of the segments that are needed, numbers consecutive; those below are leftovers
  std::map<SegmentNumber, BatchNumber> first_batches;  // of those that have one
  // Of the segment that holds the last batch; segments after it were never used.
  SegmentHeader last_header;
  BatchNumber last_first_batch;
  std::uint64_t last_end = 0;         // offset behind its last batch
  std::uint64_t last_chain = 0;       // what a batch there would be chained to
  base::Marks marks;
};

// Requires: `found` is not empty, in order of number. Errors: damaged, and the errors of the scans that matter.
// Segments below `from` count as leftovers. Requires: not all are.
base::Result<Judged> judge(std::string_view directory, std::vector<FoundSegment> found, SegmentNumber from = {});

}  // namespace wal
