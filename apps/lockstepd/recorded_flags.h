// apps/lockstepd/recorded_flags.h: a member's settings in the head of its flight recording, and back.
#pragma once

#include <cstdint>
#include <string>

#include "apps/flight/recording.h"
#include "apps/lockstepd/command_line.h"
#include "core/etcd/config.h"

namespace lockstepd {

// Without passwords, and without files that a replay would have to read.
flight::Head head_of(const Settings& settings, const std::string& default_host, std::uint64_t machine_memory_bytes);

// As the recorded member had it, but that it signs no tokens.
base::Result<etcd::ServerConfig> config_of(const flight::Head& head);

}  // namespace lockstepd
