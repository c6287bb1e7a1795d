#include "core/etcd/restore/file_hash.h"

#include <algorithm>
#include <optional>
#include <unordered_map>

#include "core/base/crc32c.h"
#include "core/base/hash.h"
#include "core/etcd/restore/revision_key.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

namespace {

struct LowHalf {
  std::size_t operator()(const base::Hash128& hash) const { return static_cast<std::size_t>(hash.low); }
};

// Which record is each key's value, as the records go by. Keys are known by a hash alone: there may be very many.
class LiveKeys {
 public:
  struct Place {
    std::int64_t main = 0;
    std::int64_t sub = 0;
  };

  base::Status add(const RevisionKey& at, std::string_view value) {
    newest_ = at.main;
    base::Hash128 key;  // identifies the empty record that a bump of the revision leaves; etcd takes it for a key without a name
    if (!value.empty()) {
      const base::Result<mvcc::Record> record = mvcc::decode(value);
      if (!record) return base::fail(record.error());
      key = base::hash128(record->key);
    }
    if (at.is_deletion) values_.erase(key);
    else values_.insert_or_assign(key, Place{at.main, at.sub});
    return {};
  }

  std::int64_t newest() const { return newest_; }
  std::uint64_t count() const { return values_.size(); }
  bool is_value(const RevisionKey& at, std::string_view value) const {
    const base::Result<mvcc::Record> record = mvcc::decode(value);
    const auto found = values_.find(record ? base::hash128(record->key) : base::Hash128());
    return found != values_.end() && found->second.main == at.main && found->second.sub == at.sub;
  }

 private:
  std::int64_t newest_ = 0;  // 0: there was no record
  std::unordered_map<base::Hash128, Place, LowHalf> values_;
};

base::Result<RevisionKey> revision_of(std::string_view key) {
  const std::optional<RevisionKey> at = parse_revision_key(key);
  if (!at) return base::fail(base::Code::damaged, "the bucket `key` has a record without a revision");
  return *at;
}

}  // namespace

base::Result<FileStatus> status_of(const BackupFile& file) {
  const bbolt::Reader& pages = file.pages();
  bbolt::PageSet reached = pages.no_pages();
  base::Crc32c crc;
  LiveKeys keys;
  bbolt::Cursor buckets = pages.buckets(&reached);
  for (;;) {
    const base::Result<std::optional<bbolt::Element>> bucket = buckets.next();
    if (!bucket) return base::fail(bucket.error());
    if (!*bucket) break;
    if (!(*bucket)->is_bucket) return base::fail(base::Code::damaged, "the file has a record outside of all buckets");
    const bool is_key_bucket = (*bucket)->key == "key";
    crc.add((*bucket)->key);
    base::Result<bbolt::Cursor> records = pages.records(**bucket, &reached);
    if (!records) return base::fail(records.error());
    for (;;) {
      const base::Result<std::optional<bbolt::Element>> record = records->next();
      if (!record) return base::fail(record.error());
      if (!*record) break;
      if ((*record)->is_bucket) return base::fail(base::Code::damaged, "the file has a bucket within another one");
      crc.add((*record)->key);
      crc.add((*record)->value);
      if (!is_key_bucket) continue;
      const base::Result<RevisionKey> at = revision_of((*record)->key);
      if (!at) return base::fail(at.error());
      if (base::Status added = keys.add(*at, (*record)->value); !added) return base::fail(added.error());
    }
  }
  if (base::Status free = pages.check_free_pages(reached); !free) return base::fail(free.error());
  return FileStatus{crc.value(), keys.newest(), keys.count(), pages.bytes(), file.storage_version()};
}

namespace {

// The empty record of a revision bump counts only `as_etcd`. `has_bump` says whether the file has one.
base::Result<FileHash> hash_records(const BackupFile& file, std::int64_t revision, bool as_etcd, bool& has_bump) {
  const auto is_ignored = [as_etcd](std::string_view value) { return value.empty() && !as_etcd; };
  const std::int64_t compacted = file.compacted();
  if (revision > 0 && revision < compacted) return base::fail(base::Code::invalid, "mvcc: required revision has been compacted");
  // Twice: whether an old record counts only a later one tells.
  LiveKeys keys;
  std::int64_t newest = std::max<std::int64_t>(compacted, 1);
  base::Status read = file.visit("key", [&](std::string_view key, std::string_view value) -> base::Status {
    const base::Result<RevisionKey> at = revision_of(key);
    if (!at) return base::fail(at.error());
    newest = std::max(newest, at->main);
    has_bump |= value.empty();
    return (revision > 0 && at->main > revision) || is_ignored(value) ? base::Status() : keys.add(*at, value);
  });
  if (!read) return base::fail(read.error());
  if (revision > newest) return base::fail(base::Code::invalid, "mvcc: required revision is a future revision");
  const std::int64_t last = revision > 0 ? revision : newest;
  // Where nothing stands at that revision, all counts that the compaction leaves. It may not have removed the rest yet.
  LiveKeys left;
  const bool stands_nothing = keys.count() == 0;
  if (stands_nothing && compacted > 0) {
    read = file.visit("key", [&](std::string_view key, std::string_view value) -> base::Status {
      const base::Result<RevisionKey> at = revision_of(key);
      if (!at) return base::fail(at.error());
      return at->main > compacted || is_ignored(value) ? base::Status() : left.add(*at, value);
    });
    if (!read) return base::fail(read.error());
  }
  const LiveKeys& kept = stands_nothing ? left : keys;
  base::Crc32c crc;
  crc.add("key");
  read = file.visit("key", [&](std::string_view key, std::string_view value) -> base::Status {
    const base::Result<RevisionKey> at = revision_of(key);
    if (!at) return base::fail(at.error());
    const bool is_compacted = at->main <= compacted && !kept.is_value(*at, value);
    // Older releases deleted it (backup reference §5).
    const bool is_deletion_at_compaction = at->is_deletion && at->main == compacted;
    if (at->main > last || is_compacted || is_deletion_at_compaction || is_ignored(value)) return {};
    crc.add(key);
    crc.add(value);
    return {};
  });
  if (!read) return base::fail(read.error());
  return FileHash{crc.value(), last, compacted == 0 ? -1 : compacted};
}

}  // namespace

base::Result<FileHash> hash_kv_of(const BackupFile& file, std::int64_t revision) {
  bool has_bump = false;
  base::Result<FileHash> hash = hash_records(file, revision, false, has_bump);
  if (!hash || !has_bump) return hash;
  const base::Result<FileHash> of_etcd = hash_records(file, revision, true, has_bump);
  if (!of_etcd) return base::fail(of_etcd.error());
  if (of_etcd->hash != hash->hash) hash->etcd_hash = of_etcd->hash;
  return hash;
}

}  // namespace etcd
