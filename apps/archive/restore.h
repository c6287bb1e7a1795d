// apps/archive/restore.h: `archive restore`, which writes a backup of one point of an archive.
#pragma once

#include "apps/archive/commands.h"

namespace archive::inline lockstep_internal {

runs::Command restore_command(const Application& application);

}  // namespace archive
