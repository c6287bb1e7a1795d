// apps/flight/recording_directory.h: the directory in which a member keeps its recordings: the current one, and up to two of processes that ended badly.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/flight/recording.h"

namespace flight {

inline constexpr const char* kShelfName = "flight";  // in the data directory, unless the operator names another place
inline constexpr const char* kCurrent = "/current";

// Oldest first. What cannot be opened is left out.
std::vector<Recording> recordings_on(const std::string& shelf);

// At each start, before the member changes its files, and also when it will not record. Removes the current recording. If its process
// ended badly a copy stays, and is returned. `unavailable`: another process records there, and nothing was done.
base::Result<std::optional<Recording>> set_aside_current(const std::string& shelf);

}  // namespace flight
