// core/node/repair/files.h: the records of a member's repairs, and the quarantine (docs/formats/repair.md). Only for jobs.
//
// Each function may be repeated after a crash or an error.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/node/repairs.h"
#include "io/disk.h"

namespace node::inline lockstep_internal {

inline constexpr std::string_view kRepairsDirectory = "repairs";
inline constexpr std::string_view kQuarantineDirectory = "quarantine";
// The quarantine is kept only on a disk with this much free space.
inline constexpr std::uint64_t kQuarantineFreeBytesMin = 256U << 20U;

// Oldest first. Makes their names durable. Ignores other files.
base::Result<std::vector<RepairRecord>> read_repairs(io::Disk& disk);
// On a full disk it omits the reason, unless the record is pending.
base::Status write_repair(io::Disk& disk, const RepairRecord& record);
// Each requires a pending record.
base::Status finish_repair(io::Disk& disk, const RepairRecord& record);
base::Status cancel_repair(io::Disk& disk, const RepairRecord& record);

// Frees a store's space without a record. A start finds what is left damaged.
base::Status discard_store(io::Disk& disk, const std::string& directory);

// The quarantine is only evidence for the operator, so a repair never fails or waits because of it.
//
// These put files into the record's directory in the quarantine, and delete the directories of earlier repairs. Missing files are ignored.
// Copies a file that is still in use, if there is space and it can be read.
void quarantine_copy(io::Disk& disk, const RepairRecord& record, const std::string& path);
// Moves the files. It deletes them instead if they cannot be moved, or if the disk has no space for their replacement.
base::Status quarantine_files(io::Disk& disk, const RepairRecord& record, const std::vector<std::string>& paths);
// Quarantines all files in these directories as quarantine_files() does, and leaves the directories empty.
base::Status quarantine_directories(io::Disk& disk, const RepairRecord& record, const std::vector<std::string>& directories);
// Deletes the directories of all repairs, as far as it can. Returns whether it deleted a file.
bool delete_quarantine(io::Disk& disk);

}  // namespace node
