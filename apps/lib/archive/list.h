// apps/lib/archive/list.h: `archive list`, which prints the requests of an archive without replaying them.
#pragma once

#include <string>

#include "apps/lib/archive/commands.h"

namespace archive::inline lockstep_internal {

runs::Command list_command(const Application& application);

// `entry 7, Put {key: "a"}, called by ann`, for any entry.
std::string entry_text(const Application& application, base::LogIndex index, const LogEntry& entry);

}  // namespace archive
