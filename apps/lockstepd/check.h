// apps/lockstepd/check.h: `lockstepd --check`, which validates the configuration and describes the member without starting it.
#pragma once

#include <string>

#include "apps/lockstepd/command_line.h"
#include "apps/lockstepd/options.h"
#include "apps/lockstepd/refusal.h"

namespace lockstepd {

// Returns a report with one fact per line. Inspects the data directory and the certificate files, and changes nothing. Fails wherever a
// real start would fail.
Parsed<std::string> check(const Settings& settings, const Options& options);

}  // namespace lockstepd
