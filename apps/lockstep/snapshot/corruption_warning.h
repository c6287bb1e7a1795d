// apps/lockstep/snapshot/corruption_warning.h: warns of a backup that was saved during the CORRUPT alarm.
#pragma once

#include <string>

namespace lockstep {

// Prints to the standard error, and only if the backup says so. It reads little of the file, and ignores one that it cannot read.
void warn_of_corruption(const std::string& path);

}  // namespace lockstep
