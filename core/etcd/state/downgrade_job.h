// core/etcd/state/downgrade_job.h: the replicated state of a downgrade to the previous version (behaviour reference §8.5).
//
// During a downgrade, a row of the bucket `members` holds the membershippb.DowngradeInfoSetRequest that started it. That row precedes the
// feature level's row, so an earlier version first finds an invalid member there, continues, and then reports the unknown level.
#pragma once

#include <cstdint>
#include <optional>

#include "core/api/membership.pb.h"
#include "core/base/hash.h"
#include "core/base/result.h"
#include "core/etcd/errors.h"
#include "core/node/version.h"
#include "storage/sqlite/backend.h"

namespace etcd::inline lockstep_internal {

class DowngradeJob {
 public:
  static constexpr std::uint64_t kRow = (std::uint64_t{1} << 62U) - 1;

  explicit DowngradeJob(sqlite::Backend& backend) : backend_(backend) {}

  // Called while the store opens. loaded() reports an invalid row.
  void on_row(const sqlite::RowView& row);
  base::Status loaded() const { return status_; }

  // Returns nullopt if no downgrade is in progress.
  const std::optional<node::Version>& target() const { return target_; }

  // Call it within an entry. A request that ends a downgrade may name a target, and then has no effect on a downgrade to another target.
  // Requires: parse_version() accepts the version that it names.
  void set(const membershippb::DowngradeInfoSetRequest& request);

 private:
  sqlite::Backend& backend_;
  std::optional<node::Version> target_;
  base::Hash128 hash_;  // the hash of the row, while there is one
  base::Status status_;
};

// Returns the error if a cluster of this version cannot be downgraded to `target` now. The checks are in etcd's order.
std::optional<ErrorId> refused_downgrade(const std::optional<node::Version>& cluster, const DowngradeJob& job, const node::Version& target);

}  // namespace etcd
