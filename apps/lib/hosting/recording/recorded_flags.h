// apps/lib/hosting/recording/recorded_flags.h: stores a member's settings in the header of its flight recording, and restores them for a replay.
#pragma once

#include "apps/lib/flight/recording.h"
#include "apps/lib/hosting/settings/command_line.h"
#include "core/base/result.h"

namespace hosting::inline lockstep_internal {

// Omits passwords, and key files that a replay would have to read.
flight::Head head_of(const Settings& settings, const Host& host);

Parsed<Settings> settings_of(const Program& program, const flight::Head& head);
Host host_of(const flight::Head& head);
// The error for recorded settings that this build rejects.
std::unexpected<base::Error> unusable_recording(const Refusal& why);

}  // namespace hosting
