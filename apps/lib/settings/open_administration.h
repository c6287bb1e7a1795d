// apps/lib/settings/open_administration.h: warns if clients on the network may change the cluster and take backups without any permission.
#pragma once

#include <optional>
#include <string>

#include "apps/lib/settings/command_line.h"
#include "apps/lib/settings/options.h"

namespace hosting::inline lockstep_internal {

// Returns nullopt if administration is restricted, or only this machine can reach it. lockstepd's store says whether authentication is
// enabled, so a running lockstepd logs its warning later, and a check can only report it for a new cluster.
std::optional<std::string> open_administration_warning(const Settings& settings, const Member& member, bool is_check);

// The warning that lockstepd logs if authentication is disabled.
std::optional<std::string> no_authentication_warning(const Member& member);

}  // namespace hosting
