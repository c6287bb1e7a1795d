// apps/lockstepd/config_file.h: all settings from one file, in YAML or JSON (behaviour reference §11.4).
#pragma once

#include <string>
#include <string_view>

#include "apps/lockstepd/command_line.h"
#include "apps/lockstepd/refusal.h"

namespace lockstepd {

// The settings of the file at `path`. A value that its flag would not take is refused, with file and line; an unknown key is a warning.
//
// A file that etcd reads has the same meaning here, unless that meaning would drop a TLS restriction by accident: then it is refused. Beyond
// etcd, "100" is a number, `10s` a duration, and a list may stand where commas are wanted. A duration without a unit counts nanoseconds.
Parsed<Settings> read_config_file(const std::string& path);
// Likewise what was read of it.
Parsed<Settings> parse_config(std::string_view bytes, const std::string& path);

// `given`, unless it names a file: then the settings of that, and a warning of all others that were given.
Parsed<Settings> with_config_file(Settings given);

// With `path:line: ` in front, when the text is about a flag that the file has set.
Refusal located(Refusal refusal, const Settings& settings);

}  // namespace lockstepd
