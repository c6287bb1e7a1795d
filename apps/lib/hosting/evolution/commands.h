// apps/lib/hosting/evolution/commands.h: the commands of a service's program for changing it and its data (docs/service/changing.md).
//
// All references outlive the results.
#pragma once

#include <cstdio>
#include <string>
#include <vector>

#include "apps/lib/archive/service_archive.h"
#include "apps/lib/runs/command_table.h"
#include "core/base/format.h"
#include "core/service/schema.h"

namespace hosting::evolution::inline lockstep_internal {

runs::Command schema_command(const std::string& program, const service::Schema& schema);
runs::Command edit_command(const std::string& program, const service::Schema& schema);
runs::Command upgrade_check_command(const archive::Application& application, const service::Schema& schema,
                                    std::vector<archive::Invariant> invariants);

// Prints the error, and returns the exit code 1.
inline int report_error(const std::string& program, const std::string& text) {
  std::fflush(stdout);
  base::println(stderr, "{}: {}", program, text);
  return 1;
}

}  // namespace hosting::evolution
