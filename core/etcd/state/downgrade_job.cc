#include "core/etcd/state/downgrade_job.h"

#include <utility>

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

void DowngradeJob::on_row(const sqlite::RowView& row) {
  ASSERT(row.id == kRow);
  membershippb::DowngradeInfoSetRequest record;
  const bool is_record = record.ParseFromArray(row.value.data(), static_cast<int>(row.value.size())) && record.enabled();
  target_ = is_record ? node::parse_version(record.ver()) : std::nullopt;
  hash_ = hash(row);
  if (!target_) status_ = base::fail(base::Code::damaged, "the downgrade record in the bucket `members` is not valid");
}

void DowngradeJob::set(const membershippb::DowngradeInfoSetRequest& request) {
  const std::optional<node::Version> named = node::parse_version(request.ver());
  ASSERT(named.has_value() || !request.enabled());
  if (!request.enabled()) {
    if (!target_ || (named && named != target_)) return;
    target_.reset();
    return backend_.erase(sqlite::Bucket::members, kRow, hash_);
  }
  ASSERT(!target_);
  target_ = named;
  sqlite::Row row{sqlite::Bucket::members, kRow, 0, 0, request.SerializeAsString()};
  hash_ = hash(row);
  backend_.put(std::move(row), nullptr);
}

std::optional<ErrorId> refused_downgrade(const std::optional<node::Version>& cluster, const DowngradeJob& job,
                                         const node::Version& target) {
  if (!cluster) return ErrorId::cluster_version_unavailable;
  if (cluster->minor == 0 || target != node::Version{cluster->major, cluster->minor - 1, 0})
    return ErrorId::invalid_downgrade_target_version;
  if (job.target()) return ErrorId::downgrade_in_process;
  return std::nullopt;
}

}  // namespace etcd
