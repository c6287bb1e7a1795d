// storage/wal/scan.h: what lies in one segment, and what it proves (docs/formats/wal.md, "Reading it back").
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/marks.h"
#include "core/base/result.h"
#include "io/disk.h"
#include "storage/wal/batch.h"

namespace wal::inline lockstep_internal {

struct ScannedBatch {
  SegmentNumber segment;
  BatchNumber number;
  BatchNumber synced_before;
  Contents contents;
};

struct SegmentScan {
  SegmentHeader header;
  std::vector<ScannedBatch> batches;  // from the first one on, numbers consecutive, each chained to the one before
  std::uint64_t end = 0;              // offset of the first place where no such batch is
  std::uint64_t chain = 0;            // what a batch there would be chained to
  BatchNumber proven;                 // highest `synced_before` of any intact batch, also behind `end`
  base::Marks marks;
};

// Requires: `file` is the whole segment `number`; `path` names it in errors. Damage that needs other segments to be
// proven is not an error yet: see judge() in judge.h.
base::Result<SegmentScan> scan_segment(std::string_view file, SegmentNumber number, std::string_view path);

// A misread batch looks like damage, or like the end of the log. A caller that acts on either needs confirmed reads.
enum class Reads : bool { single, confirmed };
// As io::PageFile::read(). A sector that cannot be read is damage, wherever it lies: it may hold an acknowledged batch.
base::Result<std::size_t> read_segment(io::PageFile& file, std::string_view path, std::uint64_t offset, std::string& into, Reads reads);

// Reads the file and scans it.
base::Result<SegmentScan> scan_file(io::Disk& disk, std::string_view directory, FileName name, Reads reads);

}  // namespace wal
