// core/etcd/restore/checksum.h: verifies the 32-byte checksum at the end of a backup that was saved over the network (backup reference §1).
#pragma once

#include "core/base/result.h"
#include "storage/bbolt/source.h"

namespace etcd::inline lockstep_internal {

// `damaged`, in etcd's words: there is no checksum, as in a file that was copied from a data directory, or it is that of other bytes.
base::Status check_checksum(bbolt::Source& source);

}  // namespace etcd
