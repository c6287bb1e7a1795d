#include "core/etcd/backup/lease_order.h"

#include <algorithm>
#include <string>

#include "core/api/lease_record.pb.h"
#include "core/node/parse.h"

namespace etcd::inline lockstep_internal {

namespace {
bool has_lower_id(const StoredLease& left, const StoredLease& right) { return left.id < right.id; }
}  // namespace

base::Result<std::optional<StoredLease>> LeaseOrder::next(sqlite::Rows& rows) {
  if (next_ == leases_.size() && has_more_) {
    if (base::Status gathered = gather(rows); !gathered) return base::fail(gathered.error());
  }
  if (next_ == leases_.size()) return std::optional<StoredLease>();
  const StoredLease& lease = leases_[next_++];
  if (last_ == lease.id) return base::fail(base::Code::invalid, "two rows of the bucket `lease` have the same lease id");
  last_ = lease.id;
  return std::optional(lease);
}

void LeaseOrder::keep_lowest(std::size_t count) {
  if (leases_.size() <= count) return;
  std::nth_element(leases_.begin(), leases_.begin() + static_cast<std::ptrdiff_t>(count), leases_.end(), has_lower_id);
  leases_.resize(count);
  has_more_ = true;
}

base::Status LeaseOrder::gather(sqlite::Rows& rows) {
  leases_.clear();
  next_ = 0;
  has_more_ = false;
  if (base::Status begun = rows.begin(sqlite::Bucket::lease); !begun) return begun;
  for (;;) {
    const base::Result<std::optional<sqlite::RowView>> row = rows.next();
    if (!row) return base::fail(row.error());
    if (!*row) break;
    leasepb::Lease lease;
    if (!node::parse(lease, (*row)->value) || lease.id() == 0) {
      return base::fail(base::Code::invalid, "row " + std::to_string((*row)->id) + " of the bucket `lease` is not a valid lease");
    }
    const auto id = static_cast<std::uint64_t>(lease.id());
    if (last_ && id <= *last_) continue;
    leases_.push_back({id, lease.ttl(), lease.remainingttl()});
    if (leases_.size() == 2 * at_once_) keep_lowest(at_once_);
  }
  keep_lowest(at_once_);
  std::sort(leases_.begin(), leases_.end(), has_lower_id);
  return {};
}

}  // namespace etcd
