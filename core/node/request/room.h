// core/node/request/room.h: how near a member is to the first of its limits: the disk, the quota, and the memory for keys (quota.h).
#pragma once

#include <cstdint>

namespace node::inline lockstep_internal {

enum class Room : std::uint8_t {
  enough,
  reserve,  // the store is less than an eighth above its quota or its key memory, so a service may still use space in order to clean up
  none,     // it is beyond that, or the disk has only the space that erasing needs
};

}  // namespace node
