// apps/lib/hosting/settings/foreign_variables.h: notices environment variables that have the prefix of the other kind of daemon.
//
// lockstepd reads ETCD_*, and a service reads LOCKSTEP_*. But `etcdctl member add` prints ETCD_* for both. A service does not obey those,
// because they may be meant for an etcd on the same machine.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/refusal.h"

namespace hosting::inline lockstep_internal {

// Returns a warning for each such variable that names a flag which `settings` leave at its default. Refuses if the variables say to join a
// cluster, but a member without a WAL would found one. `environment` has lines `NAME=value`.
Parsed<std::vector<std::string>> check_foreign_variables(const Settings& settings, std::span<const std::string> environment, bool has_log);

}  // namespace hosting
