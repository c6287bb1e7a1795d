// apps/directory/data_directory_check.h: is this directory ours to use?
//
// Before anything is created in it: a wrong --data-dir must not leave so much as a lock file in a home directory.
#pragma once

#include <string>
#include <vector>

#include "apps/settings/command_line.h"
#include "apps/settings/options.h"
#include "core/base/result.h"

namespace shell::inline lockstep_internal {

// Creates the parents of the data directory where they lack. Refuses, with what to do, a directory that holds another program's data, a new one that holds
// something else, and a WAL directory that cannot be used. Returns warnings for the log: of what belongs to the volume and stays where it is
// (volume_names.h).
base::Result<std::vector<std::string>> prepare_data_directory(const Settings& settings, const Member& member);
// Likewise, and creates nothing.
base::Result<std::vector<std::string>> look_at_data_directory(const Settings& settings, const Member& member);

}  // namespace shell
