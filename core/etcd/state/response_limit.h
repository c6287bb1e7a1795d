// core/etcd/state/response_limit.h: limits the stored data that one transaction or DeleteRange brings into memory.
//
// A request of a few kilobytes can refer to gigabytes. An enforced limit counts the records that the request returns (ranges, `prev_kv`) or
// copies (`ignore_value`). That count depends only on the request and the store, so all members refuse the same log entries, whether or not
// they build a response.
#pragma once

#include <cstdint>
#include <limits>

namespace etcd::inline lockstep_internal {

struct ResponseLimit {
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  // If this is true, a request above the limit is refused and has no effect. It is false for entries below feature level 10, where the
  // request takes effect and only its response is dropped.
  bool is_enforced = false;
};

}  // namespace etcd
