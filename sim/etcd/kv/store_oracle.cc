#include "sim/etcd/kv/store_oracle.h"

#include <vector>

#include "core/api/auth_record.pb.h"
#include "core/api/lease_record.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/node/parse.h"
#include "sim/etcd/model/hash_model.h"
#include "storage/mvcc/compacted_row.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using Place = std::pair<std::int64_t, std::int64_t>;

std::string text_of(const ModelRow& row) {
  return std::string(row.is_tombstone ? "the delete" : "the put") + " of " + row.kv->key + " at revision " + std::to_string(row.main) + "." +
         std::to_string(row.sub);
}

std::map<Place, ModelRow> by_place(const std::vector<ModelRow>& rows) {
  std::map<Place, ModelRow> out;
  for (const ModelRow& row : rows) out.emplace(Place{row.main, row.sub}, row);
  return out;
}

}  // namespace

// Columns and records as docs/formats/key-rows.md has them.
void StoredRows::on_row(const sqlite::RowView& row) {
  if (row.bucket == sqlite::Bucket::compaction) {
    const base::Result<mvcc::Revision> revision = mvcc::parse_compacted_row(row);
    if (!revision) malformed_ = revision.error().detail;
    else compacted_ = mvcc::to_signed(*revision);
  } else if (row.bucket == sqlite::Bucket::key) {
    const bool is_new = keys_.emplace(Place{row.main, row.sub / 2}, Stored{row.sub % 2 == 1, std::string(row.value)}).second;
    if (!is_new) malformed_ = "two rows have the revision " + std::to_string(row.main) + "." + std::to_string(row.sub / 2);
  } else if (row.bucket == sqlite::Bucket::lease) {
    on_lease_row(row);
  } else if (row.bucket == sqlite::Bucket::auth) {
    on_user_row(row);
  } else if (row.bucket == sqlite::Bucket::alarm) {
    on_alarm_row(row);
  }
}

// docs/formats/store.md
void StoredRows::on_lease_row(const sqlite::RowView& row) {
  leasepb::Lease lease;
  if (!node::parse(lease, row.value)) {
    malformed_ = "row " + std::to_string(row.id) + " of the bucket `lease` is not a valid lease";
    return;
  }
  const bool is_new = leases_.emplace(lease.id(), StoredLease{lease.ttl(), lease.remainingttl()}).second;
  if (!is_new) malformed_ = "two rows describe lease " + std::to_string(lease.id());
}

// A role and each of its permissions have rows of their own, in any order.
void StoredRows::on_user_row(const sqlite::RowView& row) {
  using Record = lockstep::records::AuthRecord;
  Record record;
  if (!node::parse(record, row.value) || record.record_case() == Record::RECORD_NOT_SET) {
    malformed_ = "row " + std::to_string(row.id) + " of the bucket `auth` is not a valid user, role or permission";
  } else if (record.has_settings()) {
    users_.is_enabled = record.settings().enabled();
    users_.revision = record.settings().revision();
  } else if (record.has_user()) {
    if (!users_.add(record.user())) malformed_ = "two rows describe user " + record.user().name();
  } else if (record.has_permission()) {
    users_.permit(record.permission().role(), record.permission().permission());
  } else {
    users_.roles[record.role()];
  }
}

void StoredRows::on_alarm_row(const sqlite::RowView& row) {
  etcdserverpb::AlarmMember alarm;
  const bool is_alarm = node::parse(alarm, row.value) && alarms_.emplace(alarm.alarm(), alarm.memberid()).second;
  if (!is_alarm) malformed_ = "row " + std::to_string(row.id) + " of the bucket `alarm` is not a valid alarm, or is a duplicate";
}

std::string StoredRows::difference(const ModelAlarms& alarms) const {
  if (!malformed_.empty()) return malformed_;
  return alarms_ == alarms ? std::string() : "the store holds the alarms " + alarms_text(alarms_) + " instead of " + alarms_text(alarms);
}

std::string StoredRows::difference(const Model& model, ModelPosition position, Removal removal) const {
  if (!malformed_.empty()) return malformed_;
  if (compacted_.value_or(-1) != position.compacted) {
    return "the store's compacted revision is " + std::to_string(compacted_.value_or(-1)) + " instead of " +
           std::to_string(position.compacted);
  }
  const std::map<Place, ModelRow> left = by_place(model.rows(position.compacted, position.revision));
  for (const auto& [place, row] : left) {
    if (keys_.find(place) == keys_.end()) return "the store lacks " + text_of(row) + ", which the compaction at " + std::to_string(position.compacted) + " must keep";
  }
  const std::map<Place, ModelRow> known = by_place(model.rows(-1, position.revision));
  for (const auto& [place, stored] : keys_) {
    const auto row = known.find(place);
    if (row == known.end()) {
      return "the store holds a row of revision " + std::to_string(place.first) + "." + std::to_string(place.second) + ", which no write in the log produced";
    }
    if (stored.is_tombstone != row->second.is_tombstone || stored.record != record_of(row->second)) {
      return "the row of " + text_of(row->second) + " does not match what was written";
    }
    const bool is_superfluous = place.first < position.compacted && left.find(place) == left.end();
    if (is_superfluous && removal == Removal::over) {
      return "the store still holds " + text_of(row->second) + ", long after compaction at " + std::to_string(position.compacted);
    }
  }
  return {};
}

std::string StoredRows::time_of(const StoredLease& lease) {
  const std::string granted = std::to_string(lease.granted_ttl) + " s";
  return lease.remaining_ttl == 0 ? granted : granted + ", of which " + std::to_string(lease.remaining_ttl) + " remain";
}

std::string StoredRows::difference(const LeaseLog& log, base::LogIndex applied) const {
  if (!malformed_.empty()) return malformed_;
  for (const auto& [id, lives] : log.all()) {
    const LeaseLife* const life = log.find(id, applied);
    const auto stored = leases_.find(id);
    const std::string lease = "lease " + std::to_string(id);
    if (life == nullptr && stored != leases_.end()) return "the store holds " + lease + ", which does not exist at that index";
    if (life == nullptr) continue;
    if (stored == leases_.end()) return "the store lacks " + lease + ", granted at index " + base::to_text(life->granted_at);
    const std::string right = time_of(StoredLease{life->granted_ttl, life->remaining_ttl(applied)});
    const std::string held = time_of(stored->second);
    if (held != right) return "the store holds " + lease + " for " + held + " instead of " + right;
  }
  for (const auto& [id, lease] : leases_) {
    if (log.lives(id).empty()) return "the store holds lease " + std::to_string(id) + ", which was never granted";
  }
  return {};
}

}  // namespace sim::etcd
