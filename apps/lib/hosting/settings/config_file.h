// apps/lib/hosting/settings/config_file.h: reads all settings from a YAML or JSON configuration file (behaviour reference §11.4).
#pragma once

#include <string>
#include <string_view>

#include "apps/lib/hosting/settings/command_line.h"
#include "apps/lib/hosting/settings/refusal.h"

namespace hosting::inline lockstep_internal {

// Reads the settings from the file at `path`. An invalid value is an error that names the file and line. A service also refuses what
// it would ignore, such as an unknown or repeated key; lockstepd warns of that.
//
// A file that etcd accepts has the same meaning here, unless that meaning would drop a TLS restriction by accident: then it is rejected. In
// addition to etcd's syntax, "100" is a number, `10s` is a duration, and a list may replace a comma-separated value. A duration without a
// unit is in nanoseconds.
Parsed<Settings> read_config_file(const Program& program, const std::string& path);
// Like read_config_file(), for the contents of a file. `path` is only used in messages.
Parsed<Settings> parse_config(const Program& program, std::string_view bytes, const std::string& path);

// If `given` names a configuration file, returns that file's settings. A service refuses other flags and variables beside it, and lockstepd
// warns that it ignores them. Without a file, returns `given`.
Parsed<Settings> with_config_file(Settings given);

// Prefixes the error with `path:line: ` if it mentions a flag that the file sets.
Refusal located(Refusal refusal, const Settings& settings);

}  // namespace hosting
