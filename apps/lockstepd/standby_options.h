// apps/lockstepd/standby_options.h: reads the flags that make a cluster a standby.
#pragma once

#include "apps/lockstepd/options.h"

namespace lockstepd {

// Call it after all other flags were read.
Parsed<bool> read_standby(const Settings& settings, Options& options);

}  // namespace lockstepd
