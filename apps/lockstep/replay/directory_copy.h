// apps/lockstep/replay/directory_copy.h: copies a member's files into memory.
//
// The directory is only read. Nothing in it is created, locked or removed, so it may be a backup or belong to a running member.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/sim/volume.h"

namespace lockstep {

struct DirectoryCopy {
  std::vector<io::sim::StoredFile> files;  // the WAL and the stores, with paths relative to the data directory
  std::uint64_t file_count = 0;
  std::uint64_t bytes = 0;  // excluding holes
};

// Copies all files as of one instant. An error explains the problem and gives advice. Its code is `invalid` or `not_found` if the path is
// not a data directory, `unavailable` if the files keep changing, `no_space` if they exceed `bytes_max`, and otherwise `io`.
base::Result<DirectoryCopy> copy_directory(const std::string& path, std::uint64_t bytes_max);

}  // namespace lockstep
