// core/etcd/restore/key_rows.h: converts etcd's key records, with their whole history, to rows of the bucket `key` (docs/formats/key-
// rows.md).
//
// Both hold the same serialized message, so nothing is lost and hashes stay equal. Records that a store would refuse to open are rejected
// here.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_set>

#include "core/base/result.h"
#include "core/node/restore/row_consumer.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

// The highest revision, version or auth revision in a backup. It leaves the restored member 2^60 changes before a counter overflows.
inline constexpr std::int64_t kCounterMax = std::int64_t{7} << 60U;

class KeyRows {
 public:
  using LeaseIds = std::unordered_set<std::int64_t>;
  // Both outlive it.
  KeyRows(const LeaseIds& leases, node::RowConsumer& taker) : leases_(leases), taker_(taker) {}

  // Adds a record of etcd's bucket `key`. Call it in the order of the records.
  base::Status add(std::string_view key, std::string_view value);
  // Afterwards: the history ends here, whether anything was changed or not. Requires: revision >= newest().
  base::Status end_at(std::int64_t revision);

  std::int64_t newest() const { return newest_; }
  std::uint64_t count() const { return last_id_; }

  // Keys whose lease is not there, each with that lease. etcd keeps such keys for ever.
  using Attached = std::map<std::string, std::int64_t, std::less<>>;
  const Attached& without_lease() const { return without_lease_; }

 private:
  base::Status add_row(std::int64_t main, std::int64_t sub, bool is_deletion, std::string_view record);

  const LeaseIds& leases_;
  node::RowConsumer& taker_;
  std::int64_t newest_ = 1;  // an empty store is at revision 1
  std::int64_t last_sub_ = -1;
  std::int64_t last_main_ = 1;  // the main revision of the last row
  std::uint64_t last_id_ = 0;
  std::size_t zero_key_bytes_ = 0;  // the length of the longest key that has only zero bytes
  Attached without_lease_;
};

}  // namespace etcd
