#include "core/etcd/backup/records.h"

#include <iterator>
#include <utility>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/proto_wire.h"
#include "storage/bbolt/page.h"
#include "storage/mvcc/row_key.h"

namespace etcd::inline lockstep_internal {

namespace {

std::string lease_record(const StoredLease& lease) {
  std::string out;
  base::wire::append_int64(out, 1, static_cast<std::int64_t>(lease.id));
  base::wire::append_int64(out, 2, lease.ttl);
  base::wire::append_int64(out, 3, lease.remaining_ttl);
  return out;
}

}  // namespace

struct BackupRecords::Source {
  std::string_view name;
  Next next;
  OwnedRecords SmallBuckets::* records;  // the records, if the bucket is a small one
};

const BackupRecords::Source BackupRecords::kSources[] = {
    {"alarm", &BackupRecords::next_small, &SmallBuckets::alarm},
    {"auth", &BackupRecords::next_small, &SmallBuckets::auth},
    {"authRoles", &BackupRecords::next_small, &SmallBuckets::auth_roles},
    {"authUsers", &BackupRecords::next_small, &SmallBuckets::auth_users},
    {"cluster", &BackupRecords::next_small, &SmallBuckets::cluster},
    {"key", &BackupRecords::next_key, nullptr},
    {"lease", &BackupRecords::next_lease, nullptr},
    {"members", &BackupRecords::next_small, &SmallBuckets::members},
    {"members_removed", &BackupRecords::next_small, &SmallBuckets::members_removed},
    {"meta", &BackupRecords::next_small, &SmallBuckets::meta},
};

void BackupRecords::restart(WithValues with_values) {
  with_values_ = with_values;
  source_ = 0;
  has_begun_ = false;
}

base::Result<bool> BackupRecords::run(sqlite::Rows& rows, RecordSink& sink, std::uint64_t records_max) {
  if (!small_) {
    base::Result<SmallBuckets> read = read_small_buckets(rows, backend_, moment_.applied, moment_.cleared);
    if (!read) return base::fail(read.error());
    small_ = std::move(*read);
  }
  for (std::uint64_t i = 0; i < records_max && !sink.is_full(); ++i) {
    const Source& source = kSources[source_];
    if (!std::exchange(has_begun_, true)) {
      sink.begin_bucket(source.name);
      next_record_ = 0;
      leases_ = LeaseOrder(sorted_leases_);
      key_.clear();
      if (source.next == &BackupRecords::next_key) {
        const base::Status begun =
            with_values_ == WithValues::yes ? rows.begin(sqlite::Bucket::key) : rows.begin_sizes(sqlite::Bucket::key);
        if (!begun) return base::fail(begun.error());
      }
    }
    base::Result<bool> found = (this->*source.next)(rows, sink);
    if (!found) return found;
    if (*found) continue;
    sink.end_bucket();
    has_begun_ = false;
    if (++source_ == std::size(kSources)) return false;
  }
  return true;
}

base::Result<bool> BackupRecords::next_small(sqlite::Rows& /*rows*/, RecordSink& sink) {
  const OwnedRecords& records = *small_.*kSources[source_].records;
  if (next_record_ == records.size()) return false;
  const auto& [key, value] = records[next_record_++];
  if (key.size() > bbolt::kKeyBytesMax) {
    return base::fail(base::Code::invalid, base::format("the bucket {} has a name of {} bytes, and etcd's files have none above {}",
                                                        kSources[source_].name, key.size(), bbolt::kKeyBytesMax));
  }
  sink.add(key, value, value.size());
  return true;
}

base::Result<bool> BackupRecords::next_key(sqlite::Rows& rows, RecordSink& sink) {
  sqlite::RowView row;
  std::size_t value_bytes = 0;
  if (with_values_ == WithValues::yes) {
    const base::Result<std::optional<sqlite::RowView>> found = rows.next();
    if (!found) return base::fail(found.error());
    if (!*found) return false;
    row = **found;
    value_bytes = row.value.size();
  } else {
    const base::Result<std::optional<sqlite::RowSize>> found = rows.next_size();
    if (!found) return base::fail(found.error());
    if (!*found) return false;
    row = {sqlite::Bucket::key, (*found)->id, (*found)->main, (*found)->sub, {}};
    value_bytes = (*found)->value_bytes;
  }
  if (row.main > small_->last_revision) return false;
  std::string key;
  key.append(mvcc::RowKey(row.main, row.sub).bytes());
  if (key <= key_)
    return base::fail(base::Code::invalid,
                      "row " + std::to_string(row.id) + " of the bucket `key` has a lower revision than the row before it");
  key_.swap(key);
  sink.add(key_, row.value, value_bytes);
  return true;
}

base::Result<bool> BackupRecords::next_lease(sqlite::Rows& rows, RecordSink& sink) {
  const base::Result<std::optional<StoredLease>> lease = leases_.next(rows);
  if (!lease) return base::fail(lease.error());
  if (!*lease) return false;
  std::string key;
  mvcc::append_big_endian(key, (*lease)->id);
  const std::string value = lease_record(**lease);
  sink.add(key, value, value.size());
  return true;
}

const std::string& BackupRecords::storage_version() const {
  ASSERT(small_.has_value());
  return small_->storage_version;
}

std::size_t BackupRecords::bytes() const { return (small_ ? small_->bytes() : 0) + leases_.bytes(); }

}  // namespace etcd
