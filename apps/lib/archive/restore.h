// apps/lib/archive/restore.h: `archive restore`, which writes a backup of one point of an archive.
//
//   replaying -> writing -> written -> confirmed or unconfirmed
//                           written -> removed, if a member's hash contradicts the replay
//
// Invariant: the output has its name only while it is a whole backup of exactly the requested point (core/archive/target.h).
//
// The next member's hash may come after entries that crash the program, since those are often the reason for the restore. So the output
// gets its name first. A death before that leaves a `.part` file, and a later one leaves an unconfirmed backup.
#pragma once

#include "apps/lib/archive/commands.h"

namespace archive::inline lockstep_internal {

runs::Command restore_command(const Application& application);

}  // namespace archive
