// apps/lib/hosting/settings/machine_memory.h: finds out how much memory is available to the daemon.
#pragma once

#include <cstdint>
#include <string>

namespace hosting::inline lockstep_internal {

// Returns the machine's memory, or the cgroup limit if that is lower (v1 or v2, including parent cgroups). Reads /proc and /sys below
// `root`. Returns 0 if the amount is unknown.
std::uint64_t machine_memory_bytes(const std::string& root = "/");

}  // namespace hosting
