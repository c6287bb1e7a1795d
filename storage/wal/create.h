// storage/wal/create.h: creates a log that already holds entries.
#pragma once

#include "core/base/result.h"
#include "storage/wal/wal.h"

namespace wal::inline lockstep_internal {

// Call it in a worker's job. Makes all of `state` durable, and closes the files. Fails with `invalid` if `options.directory` holds a log.
base::Status create(io::Disk& disk, io::Random& random, const Options& options, const State& state);

}  // namespace wal
