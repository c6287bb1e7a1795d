// apps/lib/hosting/daemon/embedded/embedded_settings.h: reads the settings of an embedded member, and opens its log.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "apps/lib/hosting/settings/options.h"
#include "lockstep/member.h"

namespace hosting::inline lockstep_internal {

// The values are checked like a daemon's flags, and `config-file` works. The environment does not count.
Parsed<Settings> read_embedded_settings(const Program& program, const std::map<std::string, std::string>& values);

// With a callback, the log goes to `log-outputs` only if that is set. No callback runs after the result is destroyed.
base::Result<std::shared_ptr<io::real::LogWriter>> open_embedded_log(const Settings& settings, const LogOptions& options,
                                                                     const decltype(lockstep::MemberOptions::log)& callback);

}  // namespace hosting
