// apps/lockstepd/recorded_flags.h: stores a member's settings in the header of its flight recording, and restores them for a replay.
#pragma once

#include <cstdint>
#include <string>

#include "apps/flight/recording.h"
#include "apps/lockstepd/command_line.h"
#include "core/etcd/config.h"

namespace lockstepd {

// Omits passwords, and key files that a replay would have to read.
flight::Head head_of(const Settings& settings, const std::string& default_host, std::uint64_t machine_memory_bytes);

// Returns the configuration of the recorded member, except that it cannot sign tokens.
base::Result<etcd::ServerConfig> config_of(const flight::Head& head);

}  // namespace lockstepd
