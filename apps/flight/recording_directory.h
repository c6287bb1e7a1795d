// apps/flight/recording_directory.h: manages the directory of a member's recordings: the current one, and up to two from processes that did
// not stop cleanly.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/flight/recording.h"

namespace flight {

inline constexpr const char* kShelfName = "flight";  // in the data directory, unless --flight-recorder-dir is set
inline constexpr const char* kCurrent = "/current";

// Returns the recordings, oldest first. Skips those that cannot be opened.
std::vector<Recording> recordings_on(const std::string& shelf);

// Removes the current recording. If its process did not stop cleanly, keeps a copy and returns it. Call it at every start before the member
// changes its files, even if recording is off. Fails with `unavailable`, and changes nothing, if another process is recording there.
base::Result<std::optional<Recording>> set_aside_current(const std::string& shelf);

}  // namespace flight
