// apps/lockstepd/tracing_options.h: reads the flags for slow-request warnings, profiling and tracing (behaviour reference §11.1).
#pragma once

#include "apps/lockstepd/command_line.h"
#include "core/etcd/config.h"
#include "io/observer.h"

namespace lockstepd {

Parsed<bool> fill_insight(const Settings& settings, io::Level log_level, etcd::ServerConfig& config);

}  // namespace lockstepd
