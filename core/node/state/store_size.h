// core/node/state/store_size.h: the size of a member's store, adjusted to be comparable with etcd's.
//
// etcd's own tests, and operators who try out the alarm, set quotas of a few pages. An empty etcd store has 20 KiB, but ours has nine pages
// of 8 KiB: one per table, and two for SQLite. So those nine pages count as 20 KiB, and every further page with its real size.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/sqlite/backend.h"

namespace node::inline lockstep_internal {

constexpr std::int64_t as_etcd_counts(std::uint64_t store_bytes) {
  constexpr std::uint64_t kEmptyBytes = std::uint64_t{9} * 8192;
  constexpr std::uint64_t kEmptyBytesOfEtcd = std::uint64_t{20} << 10U;
  return static_cast<std::int64_t>(store_bytes - std::min(store_bytes, kEmptyBytes) + kEmptyBytesOfEtcd);
}

// The size of the database file and the volumes.
inline std::int64_t store_size(const sqlite::Backend& backend) { return as_etcd_counts(backend.size_bytes()); }
// Returns the store's size without free pages and garbage.
inline std::int64_t store_size_in_use(const sqlite::Backend& backend) { return as_etcd_counts(backend.size_in_use_bytes()); }

}  // namespace node
