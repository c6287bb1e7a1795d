#include "core/etcd/backup/small_buckets.h"

#include <algorithm>
#include <string_view>

#include "core/api/auth_types.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/base/text.h"
#include "core/etcd/backup/json_text.h"
#include "core/etcd/state/downgrade_job.h"
#include "core/etcd/state/standby.h"
#include "core/etcd/state/users.h"
#include "core/node/state/alarms.h"
#include "core/node/state/members.h"
#include "core/node/version.h"
#include "storage/mvcc/compacted_row.h"
#include "storage/mvcc/row_key.h"

namespace etcd::inline lockstep_internal {

namespace {

using TextList = google::protobuf::RepeatedPtrField<std::string>;

constexpr node::Version kFirstStorageVersion{3, 6, 0};  // earlier ones are not written down

std::string big_endian(std::uint64_t value) {
  std::string out;
  mvcc::append_big_endian(out, value);
  return out;
}

void sort_by_key(OwnedRecords& records) { std::sort(records.begin(), records.end()); }

// --- members --------------------------------------------------------------------------------------------

std::string json_list(const TextList& texts) {
  std::string out = "[";
  for (const std::string& text : texts) out.append(out.size() == 1 ? "" : ",").append(json_text(text));
  return out + "]";
}

std::string json_list(const std::vector<base::MemberId>& ids) {
  std::string out = "[";
  for (const base::MemberId id : ids) out.append(out.size() == 1 ? "" : ",").append(std::to_string(id.value()));
  return out + "]";
}

std::string member_json(const membershippb::Member& member) {
  std::string out = "{\"id\":" + std::to_string(member.id()) + ",\"peerURLs\":" + json_list(member.raft_attributes().peer_urls());
  if (member.raft_attributes().is_learner()) out += ",\"isLearner\":true";
  const membershippb::Attributes& attributes = member.member_attributes();
  if (!attributes.name().empty()) out += ",\"name\":" + json_text(attributes.name());
  if (attributes.client_urls_size() > 0) out += ",\"clientURLs\":" + json_list(attributes.client_urls());
  return out + "}";
}

std::string configuration_json(const node::Members& members) {
  std::vector<base::MemberId> voters;
  std::vector<base::MemberId> learners;
  for (const auto& [id, member] : members.all()) (member.raft_attributes().is_learner() ? learners : voters).push_back(id);
  std::string out = "{\"voters\":" + json_list(voters);
  if (!learners.empty()) out += ",\"learners\":" + json_list(learners);
  return out + ",\"auto_leave\":false}";
}

void add_members(const node::Members& members, SmallBuckets& out) {
  for (const auto& [id, member] : members.all()) out.members.emplace_back(base::hex(id.value()), member_json(member));
  for (const base::MemberId id : members.removed()) out.members_removed.emplace_back(base::hex(id.value()), "removed");
  sort_by_key(out.members);
  sort_by_key(out.members_removed);
  const std::string& version = members.cluster_version();
  if (version.empty()) return;
  out.cluster.emplace_back("clusterVersion", version);
  const std::optional<node::Version> parsed = node::parse_version(version);
  if (parsed && *parsed >= kFirstStorageVersion) out.storage_version = version;
}

// One that has ended leaves nothing behind; etcd takes that for what it writes then.
void add_downgrade(const DowngradeJob& downgrade, SmallBuckets& out) {
  if (!downgrade.target()) return;
  const std::string target = node::to_cluster_version(*downgrade.target());
  out.cluster.emplace_back("downgrade", "{\"target-version\":\"" + target + "\",\"enabled\":true}");
  sort_by_key(out.cluster);
}

// --- users and alarms -----------------------------------------------------------------------------------

void add_users(const Users& users, SmallBuckets& out) {
  if (users.is_enabled()) out.auth.emplace_back("authEnabled", std::string(1, '\1'));
  out.auth.emplace_back("authRevision", big_endian(users.revision()));
  for (const auto& [name, role] : users.roles()) {
    authpb::Role stored;
    stored.set_name(name);
    for (const auto& [place, range] : role.permissions) {
      authpb::Permission& permission = *stored.add_keypermission();
      permission.set_permtype(range.type);
      permission.set_key(place.first);
      permission.set_range_end(range.end);
    }
    out.auth_roles.emplace_back(name, stored.SerializeAsString());
  }
  for (const auto& [name, user] : users.users()) {
    authpb::User stored;
    stored.set_name(name);
    stored.set_password(user.password);
    for (const std::string& role : user.roles) stored.add_roles(role);
    stored.mutable_options()->set_no_password(user.has_no_password);
    out.auth_users.emplace_back(name, stored.SerializeAsString());
  }
}

void add_alarms(const node::Alarms& alarms, SmallBuckets& out) {
  for (const auto& [alarm, stored] : alarms.all()) {
    etcdserverpb::AlarmMember member;
    member.set_memberid(alarm.second.value());
    member.set_alarm(alarm.first);
    std::string key = member.SerializeAsString();
    if (!key.empty()) out.alarm.emplace_back(std::move(key), "");  // bbolt cannot store the empty key of an alarm without member and type
  }
  sort_by_key(out.alarm);
}

// --- the rest -------------------------------------------------------------------------------------------

std::string revision_key(mvcc::Revision revision) {
  std::string out;
  out.append(mvcc::RowKey(mvcc::to_signed(revision), 0).bytes());
  return out;
}

// etcd goes on with a compaction that was scheduled and is not finished, when it opens the file.
void add_meta(const node::Members& members, base::EntryId applied, std::optional<mvcc::Revision> compacted,
              std::optional<mvcc::Revision> cleared, SmallBuckets& out) {
  out.meta.emplace_back("confState", configuration_json(members));
  out.meta.emplace_back("consistent_index", big_endian(applied.index.value()));
  if (cleared) out.meta.emplace_back("finishedCompactRev", revision_key(*cleared));
  if (compacted) out.meta.emplace_back("scheduledCompactRev", revision_key(*compacted));
  if (!out.storage_version.empty()) out.meta.emplace_back("storageVersion", out.storage_version);
  out.meta.emplace_back("term", big_endian(applied.term.value()));
}

template <typename Visit>
base::Status for_each_row(sqlite::Rows& rows, sqlite::Bucket bucket, const Visit& visit) {
  if (base::Status begun = rows.begin(bucket); !begun) return begun;
  for (;;) {
    const base::Result<std::optional<sqlite::RowView>> row = rows.next();
    if (!row) return base::fail(row.error());
    if (!*row) return {};
    visit(**row);
  }
}

}  // namespace

std::size_t SmallBuckets::bytes() const {
  std::size_t sum = 0;
  for (const OwnedRecords* records : {&alarm, &auth, &auth_roles, &auth_users, &cluster, &members, &members_removed, &meta}) {
    for (const auto& [key, value] : *records) sum += sizeof(OwnedRecords::value_type) + key.size() + value.size();
  }
  return sum;
}

base::Result<SmallBuckets> read_small_buckets(sqlite::Rows& rows, sqlite::Backend& backend, base::EntryId applied,
                                              std::optional<mvcc::Revision> cleared) {
  node::Members members(backend);
  DowngradeJob downgrade(backend);
  Standby standby(backend);
  Users users(backend);
  node::Alarms alarms(backend);
  std::optional<base::Result<mvcc::Revision>> compacted;
  const base::Status reads[] = {
      for_each_row(rows, sqlite::Bucket::members,
                   [&](const sqlite::RowView& row) {
                     if (row.id == Standby::kRow) return standby.on_row(row);
                     row.id == DowngradeJob::kRow ? downgrade.on_row(row) : members.on_row(row);
                   }),
      for_each_row(rows, sqlite::Bucket::auth, [&](const sqlite::RowView& row) { users.on_row(row); }),
      for_each_row(rows, sqlite::Bucket::alarm, [&](const sqlite::RowView& row) { alarms.on_row(row); }),
      for_each_row(rows, sqlite::Bucket::compaction, [&](const sqlite::RowView& row) { compacted = mvcc::parse_compacted_row(row); }),
  };
  for (const base::Status& status : reads) {
    if (!status) return base::fail(status.error());
  }
  for (const base::Status& status : {members.loaded(), downgrade.loaded(), standby.loaded(), users.loaded(), alarms.loaded()}) {
    if (!status) return base::fail(base::Code::invalid, status.error().detail);
  }
  if (compacted && !*compacted) return base::fail(base::Code::invalid, compacted->error().detail);
  SmallBuckets out;
  if (standby.is_active()) out.last_revision = standby.state().revision();
  add_members(members, out);
  add_downgrade(downgrade, out);
  add_users(users, out);
  add_alarms(alarms, out);
  add_meta(members, applied, compacted ? std::optional(**compacted) : std::nullopt, cleared, out);
  return out;
}

}  // namespace etcd
