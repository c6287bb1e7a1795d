// core/etcd/backup/lease_order.h: reads a store's leases in the order of their ids, which etcd's files require.
//
// Our rows are in the order of creation. Each pass over them collects a batch of the lowest remaining ids, so memory use does not depend on
// the number of leases.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/result.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

struct StoredLease {
  std::uint64_t id = 0;  // negative ones come last
  std::int64_t ttl = 0;
  std::int64_t remaining_ttl = 0;
};

class LeaseOrder {
 public:
  explicit LeaseOrder(std::size_t at_once) : at_once_(at_once) {}

  // Returns the next lease, or nullopt after the last one. Call it in a worker's job.
  base::Result<std::optional<StoredLease>> next(sqlite::Rows& rows);
  std::size_t bytes() const { return leases_.capacity() * sizeof(StoredLease); }

 private:
  base::Status gather(sqlite::Rows& rows);
  void keep_lowest(std::size_t count);

  std::size_t at_once_;
  std::vector<StoredLease> leases_;    // by id, once they are gathered
  std::size_t next_ = 0;               // the next index into `leases_`
  std::optional<std::uint64_t> last_;  // that was given
  bool has_more_ = true;               // behind leases_
};

}  // namespace etcd
