// core/etcd/state/store_size.h: the size of a member's store, adjusted to be comparable with etcd's.
//
// Quotas of a few pages are set by etcd's own tests, and by people who want to see one met. An empty store of etcd's has 20 KiB, and an empty one
// of ours nine pages of 8 KiB: a page for each table, and two for SQLite. So these count as 20 KiB, and every page beyond them as it is.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/sqlite/backend.h"

namespace etcd {

constexpr std::int64_t as_etcd_counts(std::uint64_t store_bytes) {
  constexpr std::uint64_t kEmptyBytes = std::uint64_t{9} * 8192;
  constexpr std::uint64_t kEmptyBytesOfEtcd = std::uint64_t{20} << 10U;
  return static_cast<std::int64_t>(store_bytes - std::min(store_bytes, kEmptyBytes) + kEmptyBytesOfEtcd);
}

// Of the database file.
inline std::int64_t store_size(const sqlite::Backend& backend) { return as_etcd_counts(backend.size_bytes()); }
// Less free pages.
inline std::int64_t store_size_in_use(const sqlite::Backend& backend) { return as_etcd_counts(backend.size_in_use_bytes()); }

}  // namespace etcd
