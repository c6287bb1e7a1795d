// apps/lib/hosting/daemon/check.h: `--check`, which validates the configuration and describes the member without starting it.
#pragma once

#include <string>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/hosting/settings/refusal.h"

namespace hosting::inline lockstep_internal {

// Returns a report with one fact per line. Inspects the data directory and the certificate files, and changes nothing. Fails wherever a
// real start would fail. If the start would import another server's directory, `import_text` describes that directory instead.
Parsed<std::string> check(const Settings& settings, const Member& member, const std::string& import_text);

// Checks the files that a running member's restart would read again: keys, certificates and the log's.
base::Status check_restart(const Settings& settings, const Host& host);

}  // namespace hosting
