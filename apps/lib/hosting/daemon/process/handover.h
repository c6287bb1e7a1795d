// apps/lib/hosting/daemon/process/handover.h: executes the running build again under the same process ID, and passes it what must survive.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/lib/hosting/daemon/process/directory_identity.h"
#include "apps/lib/hosting/settings/command_line.h"
#include "core/base/result.h"
#include "io/real/listener.h"

namespace hosting::inline lockstep_internal {

struct Handover {
  std::uint64_t renewals = 0;
  io::real::KeptSockets sockets;
  std::optional<DirectoryIdentity> directories;  // set once the member has served; every restart must find them
};

// Returns what execute_again() has passed, and replaces `settings` with those of the previous process. Returns nullopt at an ordinary
// start. Call it before any thread starts.
std::optional<Handover> take_handover(Settings& settings);

// Neither a new file at the executable's path nor an edit of the configuration file takes effect. Returns only on failure.
base::Error execute_again(const std::vector<std::string>& arguments, const Settings& settings, const Handover& handover);

}  // namespace hosting
