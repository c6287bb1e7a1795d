// lockstep/delivery.h: the settings of an outbox, and what its function knows about one attempt (outbox.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "lockstep/context.h"

namespace lockstep {

struct Delivery {
  // This key is the same in every attempt of this request, and different for every other request, also after a restore. Give it to the
  // outside system as the idempotency key. It has at most 64 letters, digits and `-`.
  std::string key;
  // The number of this attempt, counted from 1. A new leader counts from 1 again.
  std::uint32_t attempt = 1;
};

// Members may have different options, so they may come from flags.
struct OutboxOptions {
  // The most requests that the leader delivers at a time. Each has a thread.
  std::uint32_t in_flight_max = 16;
  // An attempt that takes longer counts as failed. Its thread cannot be stopped, and a late response is still used.
  Duration timeout = std::chrono::seconds(30);
  // The pause before a request's next attempt starts at `backoff_min`, and doubles up to `backoff_max`.
  Duration backoff_min = std::chrono::milliseconds(100);
  Duration backoff_max = std::chrono::seconds(30);
};

}  // namespace lockstep
