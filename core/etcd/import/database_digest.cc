#include "core/etcd/import/database_digest.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <unordered_map>
#include <utility>

#include "core/api/auth_record.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease_record.pb.h"
#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/etcd/import/commands.h"
#include "core/etcd/state/leases.h"
#include "core/node/parse.h"
#include "storage/mvcc/record.h"

namespace etcd::inline lockstep_internal {

// Hashes the rows on their way to another consumer. It ignores row IDs, which depend on how far a member's compaction has got.
class DatabaseDigest::RowHasher final : public node::RowConsumer {
 public:
  RowHasher(DatabaseDigest& digest, node::RowConsumer& next) : digest_(digest), next_(next) {}

  base::Status take(const sqlite::RowView& row) override {
    if (row.bucket == sqlite::Bucket::key) {
      const base::Result<mvcc::Record> record = mvcc::decode(row.value);
      if (!record) return base::fail(record.error());
      add_key(row, *record);
    }
    if (row.bucket == sqlite::Bucket::lease) add_lease(row);
    if (row.bucket == sqlite::Bucket::auth) add_auth(row);
    may_reject_puts |= row.bucket == sqlite::Bucket::alarm;
    return next_.take(row);
  }

  bool may_reject_puts = false;  // an alarm is active, or authentication is enabled

 private:
  void add_key(const sqlite::RowView& row, const mvcc::Record& record) {
    const auto main = static_cast<std::uint64_t>(row.main);
    const std::uint64_t record_hash = base::hash64(row.value, base::mix64(main, static_cast<std::uint64_t>(row.sub)));
    std::vector<KeyHashes>& all = digest_.key_hashes_;
    ASSERT(main >= all.back().revision);
    if (main > all.back().revision && main > digest_.compacted_) all.push_back(KeyHashes(all.back()));
    KeyHashes& hashes = all.back();
    hashes.revision = main;
    hashes.history += record_hash;
    const bool is_deletion = record.version == 0;
    std::uint64_t& current = current_records_[base::hash64(record.key)];
    hashes.live -= current;
    current = is_deletion ? 0 : record_hash;
    hashes.live += current;
  }

  // A lease's TTL depends on the member's election timeout, and on whether its release stores checkpoints.
  void add_lease(const sqlite::RowView& row) {
    leasepb::Lease lease;
    const bool is_parsed = node::parse(lease, row.value);
    ASSERT(is_parsed);
    const bool is_substitute = lease.ttl() == kLeaseTtlMax;  // LeaseRows derives those from the keys
    if (!is_substitute) *digest_.leases_hash_ += base::mix64(0, static_cast<std::uint64_t>(lease.id()));
  }

  // In etcd 3.4 each member salts a password itself, and a restart can raise its auth revision.
  void add_auth(const sqlite::RowView& row) {
    lockstep::records::AuthRecord record;
    const bool is_parsed = node::parse(record, row.value);
    ASSERT(is_parsed);
    may_reject_puts |= record.settings().enabled();
    if (record.has_settings() && !record.settings().enabled()) return;
    if (record.has_settings()) record.mutable_settings()->clear_revision();
    if (record.has_user()) record.mutable_user()->clear_password();
    *digest_.auth_hash_ += base::hash64(record.SerializeAsString());
  }

  DatabaseDigest& digest_;
  node::RowConsumer& next_;
  // Maps the hash of a key to the hash of its current record. Keys with equal hashes collide alike on all members.
  std::unordered_map<std::uint64_t, std::uint64_t> current_records_;
};

namespace {

constexpr int kWantedMax = 256;  // the limit for one report

bool changes_leases(CommandKind kind) { return kind == CommandKind::lease_grant || kind == CommandKind::lease_revoke; }

bool may_change_keys(CommandKind kind) {
  return kind == CommandKind::put || kind == CommandKind::delete_range || kind == CommandKind::txn || kind == CommandKind::lease_revoke;
}

bool changes_auth(CommandKind kind) { return kind >= CommandKind::auth_enable && kind <= CommandKind::login; }

// Only an alarm or a missing permission can make such a request fail.
bool is_plain_put(const EtcdRequest& request) {
  etcdserverpb::PutRequest put;
  if (request.kind != CommandKind::put || !node::parse(put, request.message)) return false;
  return put.lease() == 0 && !put.ignore_value() && !put.ignore_lease();
}

const DatabaseReport::KeyHashes* find_key_hashes(const DatabaseReport& report, std::uint64_t revision) {
  const auto& all = report.key_hashes();
  const auto found = std::find_if(all.begin(), all.end(), [revision](const auto& one) { return one.revision() == revision; });
  return found == all.end() ? nullptr : &*found;
}

// The hash of the keys at `first`, and of all changes in (first, last].
std::optional<std::uint64_t> hash_of_keys(const DatabaseReport& report, std::uint64_t first, std::uint64_t last) {
  const DatabaseReport::KeyHashes* const from = find_key_hashes(report, first);
  const DatabaseReport::KeyHashes* const to = find_key_hashes(report, last);
  if (from == nullptr || to == nullptr) return std::nullopt;
  return base::mix64(from->live(), to->history() - from->history());
}

}  // namespace

base::Result<DatabaseDigest> DatabaseDigest::read(const node::BackupRows& rows, std::int64_t compacted, const EtcdDirectory& directory,
                                                  node::RestoreTimeouts* timeouts) {
  ASSERT(compacted >= 0);
  DatabaseDigest digest;
  digest.compacted_ = std::max<std::uint64_t>(static_cast<std::uint64_t>(compacted), 1);  // an empty store has revision 1
  digest.key_hashes_.push_back({1, 0, 0});
  bool may_reject_puts = false;
  const node::BackupRows hashed_rows = [&](node::RowConsumer& consumer) {
    RowHasher hasher(digest, consumer);
    base::Status visited = rows(hasher);
    may_reject_puts = hasher.may_reject_puts;
    return visited;
  };
  const base::Result<node::RowTotals> totals = node::check_rows(hashed_rows, timeouts);
  if (!totals) return base::fail(totals.error());
  digest.totals_ = *totals;
  digest.read_log(directory, may_reject_puts);
  ASSERT(digest.key_hashes_.front().revision <= digest.compacted_);
  ASSERT(digest.revision() >= digest.compacted_);
  return digest;
}

void DatabaseDigest::read_log(const EtcdDirectory& directory, bool may_reject_puts) {
  Growth growth{directory.applied.value(), 0, 0};
  growth_.push_back(growth);
  for (const EtcdEntry& entry : directory.log.entries) {
    const base::Result<std::optional<EtcdRequest>> parsed = parse_request(entry);
    if (parsed && !*parsed) continue;
    // An unknown request may change anything.
    const EtcdRequest* const request = parsed ? &**parsed : nullptr;
    if (request == nullptr || changes_leases(request->kind)) leases_hash_.reset();
    if (request == nullptr || changes_auth(request->kind)) auth_hash_.reset();
    may_reject_puts |= !auth_hash_ || request->kind == CommandKind::alarm;
    // The other members may have applied another entry in the place of an uncommitted one.
    if (entry.id.index > directory.log.committed) continue;
    growth.index = entry.id.index.value();
    growth.least += request != nullptr && is_plain_put(*request) ? 1U : 0U;
    growth.most += request == nullptr || may_change_keys(request->kind) ? 1U : 0U;
    growth_.push_back(growth);
  }
  growth.index = std::max(growth.index, directory.log.committed.value());
  growth_.push_back(growth);
  // The database of etcd 3.4 can already hold the effects of later entries that change no key, so any of them matters.
  if (!may_reject_puts) return;
  for (Growth& one : growth_) one.least = 0;
}

DatabaseReport DatabaseDigest::report(std::span<const DatabaseReport* const> others) const {
  DatabaseReport own;
  own.set_applied(growth_.front().index);
  own.set_revision(revision());
  own.set_compacted(compacted_);
  if (leases_hash_) own.set_leases_hash(*leases_hash_);
  if (auth_hash_) own.set_auth_hash(*auth_hash_);
  std::set<std::uint64_t> revisions = {own.compacted(), own.revision()};
  std::set<std::uint64_t> indices = {own.applied()};
  for (const DatabaseReport* const other : others) {
    revisions.insert({other->compacted(), other->revision()});
    indices.insert(other->applied());
  }
  // Two members may not hear from each other, but a third that hears from both compares them.
  own.mutable_wanted_revisions()->Add(revisions.begin(), revisions.end());
  own.mutable_wanted_indices()->Add(indices.begin(), indices.end());
  for (const DatabaseReport* const other : others) {
    revisions.insert(other->wanted_revisions().begin(),
                     other->wanted_revisions().begin() + std::min(other->wanted_revisions_size(), kWantedMax));
    indices.insert(other->wanted_indices().begin(), other->wanted_indices().begin() + std::min(other->wanted_indices_size(), kWantedMax));
  }
  for (const std::uint64_t at : revisions) {
    if (own.compacted() <= at && at <= own.revision()) add_key_hashes(at, own);
  }
  for (const std::uint64_t index : indices) {
    if (own.applied() <= index) add_revision_range(index, own);
  }
  return own;
}

void DatabaseDigest::add_key_hashes(std::uint64_t at, DatabaseReport& report) const {
  const auto after =
      std::partition_point(key_hashes_.begin(), key_hashes_.end(), [at](const KeyHashes& one) { return one.revision <= at; });
  ASSERT(after != key_hashes_.begin());
  DatabaseReport::KeyHashes& hashes = *report.add_key_hashes();
  hashes.set_revision(at);
  hashes.set_live(std::prev(after)->live);
  hashes.set_history(std::prev(after)->history);
}

void DatabaseDigest::add_revision_range(std::uint64_t index, DatabaseReport& report) const {
  const auto after = std::partition_point(growth_.begin(), growth_.end(), [index](const Growth& one) { return one.index <= index; });
  ASSERT(after != growth_.begin());
  const Growth& known = *std::prev(after);
  const std::uint64_t unknown_entries = after == growth_.end() ? index - known.index : 0;
  DatabaseReport::RevisionRange& range = *report.add_revision_ranges();
  range.set_index(index);
  range.set_lowest(revision() + known.least);
  range.set_highest(revision() + known.most + unknown_entries);
}

DatabaseComparison compare_databases(const ImportReport& one, const ImportReport& other) {
  const bool is_one_behind = one.database().applied() <= other.database().applied();
  const DatabaseReport& behind = (is_one_behind ? one : other).database();
  const DatabaseReport& ahead = (is_one_behind ? other : one).database();
  ASSERT(!behind.is_unreadable());
  ASSERT(!ahead.is_unreadable());
  const DatabaseComparison incomplete{false, {}};

  const auto& ranges = behind.revision_ranges();
  const auto range = std::find_if(ranges.begin(), ranges.end(), [&ahead](const auto& each) { return each.index() == ahead.applied(); });
  if (range == ranges.end()) return incomplete;
  if (ahead.revision() < range->lowest() || ahead.revision() > range->highest()) return {true, "revisions"};

  const std::uint64_t first = std::max(behind.compacted(), ahead.compacted());
  const std::uint64_t last = std::min(behind.revision(), ahead.revision());
  if (first <= last) {
    const std::optional<std::uint64_t> behind_hash = hash_of_keys(behind, first, last);
    const std::optional<std::uint64_t> ahead_hash = hash_of_keys(ahead, first, last);
    if (!behind_hash || !ahead_hash) return incomplete;
    if (*behind_hash != *ahead_hash) return {true, "keys"};
  }

  if (one.own().last_term() != other.own().last_term() || one.own().last_index() != other.own().last_index()) return {};
  if (behind.has_leases_hash() && ahead.has_leases_hash() && behind.leases_hash() != ahead.leases_hash()) return {true, "leases"};
  if (behind.has_auth_hash() && ahead.has_auth_hash() && behind.auth_hash() != ahead.auth_hash()) return {true, "users or roles"};
  return {};
}

}  // namespace etcd
