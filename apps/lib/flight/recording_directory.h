// apps/lib/flight/recording_directory.h: the directory of a member's recordings: the current one, and archives of earlier processes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "apps/lib/flight/recording.h"

namespace flight::inline lockstep_internal {

inline constexpr const char* kCurrent = "/current";

bool has_ended_badly(const Recording& recording);

// Returns the recordings, oldest first. Skips those that cannot be opened.
std::vector<Recording> recordings_on(const std::string& shelf);
// Lists only the recordings that archive_current() has named. Copies that an operator saved here have other names.
std::vector<Recording> archives_on(const std::string& shelf);

// Renames the current recording and returns it, if its process did not stop cleanly or has just renewed it. Otherwise removes it. Call it
// at every start, even if recording is off. Fails with `unavailable`, and changes nothing, if another process is recording there.
base::Result<std::optional<Recording>> archive_current(const std::string& shelf, bool is_renewal);
// If the process dies midway, the next archive_current() finishes the removal.
void remove_recording(const std::string& path);

}  // namespace flight
