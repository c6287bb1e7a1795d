// apps/lockstepd/auth_options.h: reads the flags for passwords and auth tokens (behaviour reference §6.4).
#pragma once

#include <string>
#include <vector>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lockstepd/program.h"
#include "core/etcd/config.h"

namespace lockstepd {

// Reads the key files that --auth-token names. Adds a warning for each setting that has no effect or an unintended one.
Parsed<etcd::AuthConfig> read_auth(const Settings& settings, std::vector<std::string>& warnings);

}  // namespace lockstepd
