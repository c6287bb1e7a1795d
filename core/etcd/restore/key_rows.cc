#include "core/etcd/restore/key_rows.h"

#include <algorithm>
#include <limits>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/etcd/restore/revision_key.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::int64_t kSubMax = std::numeric_limits<std::int64_t>::max() / 2 - 1;  // a row has twice as much

std::unexpected<base::Error> damaged_record(const RevisionKey& at, const std::string& what) {
  return base::fail(base::Code::damaged, base::format("the record of revision {}/{} {}", at.main, at.sub, what));
}

bool matches_revision_key(const mvcc::Record& record, const RevisionKey& at) {
  return at.is_deletion == (record.version == 0) && record.version <= kCounterMax && mvcc::is_record_of(record, at.main);
}

}  // namespace

base::Status KeyRows::add(std::string_view key, std::string_view value) {
  const std::optional<RevisionKey> at = parse_revision_key(key);
  if (!at) return base::fail(base::Code::damaged, "the bucket `key` has a record without a revision");
  const bool is_later = at->main > newest_ || (at->main == newest_ && last_sub_ >= 0 && at->sub > last_sub_);
  if (!is_later || at->sub > kSubMax) return damaged_record(*at, "is out of order");
  newest_ = at->main;
  last_sub_ = at->sub;
  // `etcdutl snapshot restore --bump-revision` leaves one: it says how far the revisions have come, and changes nothing.
  if (value.empty()) return {};
  const base::Result<mvcc::Record> record = mvcc::decode(value);
  if (!record || !matches_revision_key(*record, *at)) return damaged_record(*at, "cannot be read by this version");
  if (record->key.find_first_not_of('\0') == std::string_view::npos) zero_key_bytes_ = std::max(zero_key_bytes_, record->key.size());
  if (record->lease != 0 && leases_.count(record->lease) == 0) {
    without_lease_[std::string(record->key)] = record->lease;
  } else if (const auto before = without_lease_.find(record->key); before != without_lease_.end()) {
    without_lease_.erase(before);
  }
  // Rows go into responses as they are, and decode() accepts spellings that protobuf does not. For what etcd writes this changes no byte.
  return add_row(at->main, at->sub, at->is_deletion, mvcc::encode(*record));
}

// A store ends with its last row. Where there is none at that revision, the deletion of a key that never was takes its place: it is as good
// as compacted, and counts in no hash. A key of zeros that is longer than all others cannot be a client's key.
base::Status KeyRows::end_at(std::int64_t revision) {
  ASSERT(revision >= newest_);
  newest_ = revision;
  if (last_main_ == revision) return {};
  return add_row(revision, 0, true, mvcc::encode({.key = std::string(zero_key_bytes_ + 1, '\0')}));
}

base::Status KeyRows::add_row(std::int64_t main, std::int64_t sub, bool is_deletion, std::string_view record) {
  last_main_ = main;
  return taker_.take({sqlite::Bucket::key, ++last_id_, main, 2 * sub + (is_deletion ? 1 : 0), record});
}

}  // namespace etcd
