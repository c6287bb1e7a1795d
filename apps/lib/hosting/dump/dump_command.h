// apps/lib/hosting/dump/dump_command.h: the command `dump` of a service's own program, which alone knows the types of its keys and values.
//
// It reads all rows and verifies them, sorts the selected ones on disk, and only then writes any. So a damaged source gives no output.
#pragma once

#include <string>

#include "apps/lib/runs/command_table.h"
#include "core/service/schema.h"

namespace hosting::inline lockstep_internal {

// `program` is the executable's name. `schema` outlives the command.
runs::Command dump_command(const std::string& program, const service::Schema& schema);

}  // namespace hosting
