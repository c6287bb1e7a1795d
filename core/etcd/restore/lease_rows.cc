#include "core/etcd/restore/lease_rows.h"

#include <algorithm>
#include <set>
#include <string>

#include "core/etcd/state/leases.h"

namespace etcd::inline lockstep_internal {

base::Status LeaseRows::add(std::string_view /*key*/, std::string_view value) {
  leasepb::Lease lease;
  const bool is_lease =
      lease.ParseFromArray(value.data(), static_cast<int>(value.size())) && lease.id() != 0 && ids_.insert(lease.id()).second;
  if (!is_lease) return base::fail(base::Code::damaged, "the bucket `lease` has a record that is not a lease");
  lease.DiscardUnknownFields();
  // More would overflow in nanoseconds.
  lease.set_ttl(std::min(lease.ttl(), kLeaseTtlMax));
  lease.set_remainingttl(std::min(lease.remainingttl(), kLeaseTtlMax));
  leases_.push_back(std::move(lease));
  return {};
}

base::Result<std::size_t> LeaseRows::write(const KeyRows::Attached& without_lease, node::RowConsumer& taker) const {
  std::uint64_t row = 0;
  const auto take = [&](const leasepb::Lease& lease) {
    const std::string value = lease.SerializeAsString();
    return taker.take({sqlite::Bucket::lease, ++row, 0, 0, value});
  };
  for (const leasepb::Lease& lease : leases_) {
    if (base::Status taken = take(lease); !taken) return base::fail(taken.error());
  }
  std::set<std::int64_t> missing;
  for (const auto& [key, lease] : without_lease) missing.insert(lease);
  for (const std::int64_t id : missing) {
    leasepb::Lease lease;
    lease.set_id(id);
    lease.set_ttl(kLeaseTtlMax);
    if (base::Status taken = take(lease); !taken) return base::fail(taken.error());
  }
  return missing.size();
}

}  // namespace etcd
