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
  // Of etcd's bucket `lease`, in order.
  base::Status add(std::string_view key, std::string_view value);
  const KeyRows::LeaseIds& ids() const { return ids_; }

  // Behind the keys. Of those whose lease is not there it makes one that never runs out: a store knows no key on a lease that is none, and
  // a restore must not lose keys. Returns how many such leases there are.
  base::Result<std::size_t> write(const KeyRows::Attached& without_lease, node::RowConsumer& taker) const;

 private:
  std::vector<leasepb::Lease> leases_;
  KeyRows::LeaseIds ids_;
};

}  // namespace etcd
