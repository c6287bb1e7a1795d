// apps/lib/hosting/daemon/run.h: the main function of a daemon.
#pragma once

#include <string>
#include <vector>

#include "apps/lib/hosting/settings/program.h"

namespace hosting::inline lockstep_internal {

class Importer;

// Runs one member until it stops, or does what --help, --version or --check request. `arguments` is argv without the program. Returns the
// exit code, or the negated number of the signal that has stopped the member.
int run_until_stopped(const Program& program, const std::vector<std::string>& arguments, const Importer* importer = nullptr);

// Likewise, but after a signal the process ends by that signal, as etcd's does.
int run(const Program& program, const std::vector<std::string>& arguments, const Importer* importer = nullptr);

}  // namespace hosting
