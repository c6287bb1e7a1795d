// apps/lib/hosting/directory/data_directory_check.h: is this directory ours to use?
//
// Before anything is created in it: a wrong --data-dir must not leave so much as a lock file in a home directory.
#pragma once

#include <string>
#include <vector>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/options.h"
#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Creates the missing parents of the data directory. Fails, with advice, if the directory holds another program's data, if a new one holds
// other files, or if the WAL directory cannot be used. Returns warnings for the log about entries that belong to the volume and are left in
// place (volume_names.h).
base::Result<std::vector<std::string>> prepare_data_directory(const Settings& settings, const Member& member);
// Makes the checks of prepare_data_directory(), but creates nothing.
base::Result<std::vector<std::string>> look_at_data_directory(const Settings& settings, const Member& member);

}  // namespace hosting
