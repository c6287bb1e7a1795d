// apps/lib/hosting/settings/ignored_settings.h: finds settings of a service that are valid alone, but have no effect beside the others.
//
// A service refuses to start with such a setting, because its operator relies on something that the member would not do. lockstepd must accept
// what etcd accepts, so it at most warns. The readers of variables and of the configuration file refuse unknown names themselves.
#pragma once

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/options.h"
#include "apps/lib/hosting/settings/refusal.h"

namespace hosting::inline lockstep_internal {

// Names the first such setting and its remedy. A setting with its default value requests nothing. Requires: `member` was made from `settings`.
Parsed<bool> refuse_ignored_settings(const Settings& settings, const Member& member);

}  // namespace hosting
