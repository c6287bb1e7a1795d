// apps/lib/hosting/settings/tracing_options.h: reads the flags for slow-request warnings, profiling and tracing (behaviour reference §11.1).
#pragma once

#include "apps/lib/hosting/settings/command_line.h"
#include "core/node/config.h"
#include "io/observer.h"

namespace hosting::inline lockstep_internal {

Parsed<bool> fill_insight(const Settings& settings, io::Level log_level, node::Config& config);

}  // namespace hosting
