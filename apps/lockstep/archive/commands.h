// apps/lockstep/archive/commands.h: the commands below `lockstep archive`.
#pragma once

#include "apps/lib/archive/commands.h"

namespace lockstep {

// This command works for lockstepd and for every service.
runs::Command archive_follow_command();
runs::Command archive_expired_command();
// Describes etcd to archive::reading_commands().
const archive::Application& etcd_archive();

}  // namespace lockstep
