// lockstep/key_options.h: the limits of a service's idempotency keys (Service::idempotency_keys).
#pragma once

#include <chrono>
#include <cstdint>

#include "lockstep/context.h"

namespace lockstep {

// A write gets the options of the member that receives it. So members may have different ones, and a change needs no new version.
struct KeyOptions {
  // The cluster remembers a key for at least this long after its write. A later retry would execute the write again.
  Duration lifetime = std::chrono::minutes(10);
  // While the cluster has this many keys within their lifetime, a write with a new one fails with RESOURCE_EXHAUSTED.
  std::uint32_t count_max = 1'000'000;
  // While one caller has this many keys, its writes with new ones fail in the same way. That leaves keys for the other callers.
  std::uint32_t caller_count_max = UINT32_MAX;
};

}  // namespace lockstep
