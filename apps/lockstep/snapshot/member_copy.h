// apps/lockstep/snapshot/member_copy.h: copies the WAL, the store and the repair records of a stopped member. It only reads the original.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "core/base/result.h"

namespace lockstep {

// What to do about a block that the disk cannot read.
enum class Unreadable : bool { fails, becomes_zeros };

// Requires: `to` is an empty directory. Returns the paths, relative to `from`, of the files that got zeros.
base::Result<std::vector<std::string>> copy_member_files(const std::filesystem::path& from, const std::filesystem::path& to,
                                                         Unreadable unreadable);

}  // namespace lockstep
