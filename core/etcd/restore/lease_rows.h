// core/etcd/restore/lease_rows.h: converts etcd's leases to rows of the bucket `lease`.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/api/lease_record.pb.h"
#include "core/base/result.h"
#include "core/etcd/restore/key_rows.h"

namespace etcd::inline lockstep_internal {

class LeaseRows {
 public:
  // Adds a record of etcd's bucket `lease`. Call it in the order of the records.
  base::Status add(std::string_view key, std::string_view value);
  const KeyRows::LeaseIds& ids() const { return ids_; }

  // Call it after the keys are written. For each missing lease that a key refers to, it creates a lease that never expires, because a store
  // allows no key with an unknown lease and a restore must not lose keys. Returns how many leases it has created.
  base::Result<std::size_t> write(const KeyRows::Attached& without_lease, node::RowConsumer& taker) const;

 private:
  std::vector<leasepb::Lease> leases_;
  KeyRows::LeaseIds ids_;
};

}  // namespace etcd
