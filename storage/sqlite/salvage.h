// storage/sqlite/salvage.h: makes a damaged store readable, at the price of its damaged values. Only for a temporary copy, and in jobs.
//
// The result is no longer a function of the log, so no member may run on it.
#pragma once

#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "io/disk.h"
#include "io/random.h"
#include "storage/sqlite/backend.h"

namespace sqlite::inline lockstep_internal {

// Corrects each page of the database in which one bit has flipped. Then puts `placeholder` in the place of each bulk that is damaged or
// missing in its volume. Other damage remains, and Backend::open() or this function reports it.
base::Status salvage(io::Disk& disk, io::Random& random, const BackendOptions& options, const base::StoreMark& mark,
                     std::string_view placeholder);

}  // namespace sqlite
