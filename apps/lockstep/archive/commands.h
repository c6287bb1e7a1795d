// apps/lockstep/archive/commands.h: the commands below `lockstep archive`.
#pragma once

#include "apps/archive/commands.h"

namespace lockstep {

// For lockstepd and for every service.
runs::Command archive_follow_command();
// For archive::reading_commands().
const archive::Application& etcd_archive();

}  // namespace lockstep
