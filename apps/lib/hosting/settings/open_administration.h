// apps/lib/hosting/settings/open_administration.h: finds listeners through which any machine could change the cluster and read all data.
#pragma once

#include <optional>
#include <string>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/options.h"

namespace hosting::inline lockstep_internal {

// Refuses the settings of a service if a peer listener beyond the loopback interface admits more than members.
Parsed<bool> check_peer_authentication(const Settings& settings, const Member& member);

// The warning of `lockstepd --check`. Its store says whether authentication is enabled, so a check can only report it for a new cluster.
std::optional<std::string> open_administration_warning(const Settings& settings, const Member& member);

// The warning that lockstepd logs if authentication is disabled.
std::optional<std::string> no_authentication_warning(const Member& member);

}  // namespace hosting
