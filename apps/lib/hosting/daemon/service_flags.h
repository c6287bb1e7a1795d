// apps/lib/hosting/daemon/service_flags.h: a service's own flags (lockstep/flags.h) as flags of the daemon.
#pragma once

#include <string>

#include "apps/lib/hosting/settings/command_line.h"
#include "core/base/result.h"
#include "lockstep/flags.h"

namespace hosting::inline lockstep_internal {

// `invalid` says what the service's author must change. `program` has the daemon's other flags.
base::Status validate(const lockstep::Flags& flags, const Program& program);

// The result points into `flag` and `fallback`, which it sets to the default as text.
Flag daemon_flag(const lockstep::detail::FlagDefinition& flag, std::string& fallback);

// Sets the variables of the flags that have a value.
Parsed<bool> set_variables(const lockstep::Flags& flags, const Settings& settings);
// Requires: the variables are set.
Parsed<bool> check_values(const lockstep::Flags& flags, const Settings& settings);

}  // namespace hosting
