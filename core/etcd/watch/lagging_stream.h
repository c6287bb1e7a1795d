// core/etcd/watch/lagging_stream.h: describes a watch stream on which some watchers are behind.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace etcd::inline lockstep_internal {

struct LaggingStream {
  std::string client;  // its address
  std::size_t watchers = 0;
  std::size_t behind = 0;      // how many of them lag
  std::int64_t revisions = 0;  // how far the slowest inspected watcher is behind
  std::string key;             // the start of that watcher's range
};

}  // namespace etcd
