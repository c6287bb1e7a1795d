// io/with_network.h: copies a World and replaces its network.
#pragma once

#include "io/world.h"

namespace io::inline lockstep_internal {

// Both arguments must outlive the result.
inline World with_network(const World& world, Network& network) {
  return {world.clock, world.loop, world.disk, network, world.random, world.workers, world.observer};
}

}  // namespace io
