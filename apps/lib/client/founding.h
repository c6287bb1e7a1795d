// apps/lib/client/founding.h: asks a waiting member to found its cluster (core/node/server/founding_port.h).
#pragma once

#include "core/base/result.h"
#include "io/network.h"

namespace client::inline lockstep_internal {

// Makes one attempt at this administration socket, which blocks for up to five seconds. `unavailable` means that a later one may succeed.
base::Status request_founding(const io::Address& socket);

}  // namespace client
