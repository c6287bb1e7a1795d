#include "sim/etcd/backup/backup_oracle.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "core/api/auth_types.pb.h"
#include "core/api/lease_record.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/etcd/restore/file_hash.h"
#include "core/etcd/restore/revision_key.h"
#include "core/node/backup/sha256.h"
#include "core/node/parse.h"
#include "sim/etcd/backup/restored_etcd.h"
#include "sim/etcd/kv/store_oracle.h"
#include "sim/etcd/model/hash_model.h"
#include "sim/etcd/model/user_records.h"
#include "sim/features.h"
#include "storage/mvcc/compacted_row.h"

namespace sim::etcd::inline lockstep_internal {

namespace {

using ::etcd::BackupFile;
using node::parse;
using Json = nlohmann::json;
using Texts = std::map<std::string, std::string>;

constexpr std::string_view kBuckets[] = {"alarm", "auth",  "authRoles", "authUsers",       "cluster",
                                         "key",   "lease", "members",   "members_removed", "meta"};

// An error that describes what is wrong with the file.
std::unexpected<base::Error> bad_backup_error(std::string what) { return base::fail(base::Code::damaged, std::move(what)); }

base::Result<Texts> records_of(const BackupFile& file, std::string_view bucket) {
  Texts out;
  const base::Status read = file.visit(bucket, [&](std::string_view key, std::string_view value) -> base::Status {
    out.emplace(key, value);
    return {};
  });
  if (!read) return base::fail(read.error());
  return out;
}

std::optional<std::uint64_t> big_endian_in(const Texts& records, const std::string& name) {
  const auto found = records.find(name);
  if (found == records.end() || found->second.size() != 8) return std::nullopt;
  return ::etcd::read_big_endian(found->second);
}

std::vector<std::string> texts_in(const Json& json, const char* name) {
  return json.contains(name) ? json.at(name).get<std::vector<std::string>>() : std::vector<std::string>();
}

}  // namespace

void BackupOracle::on_saved(std::string bytes, std::int64_t floor, Subject subject) {
  ++count_;
  const std::string wrong = difference(std::move(bytes), floor);
  if (wrong.empty()) last_->subject = std::move(subject);
  else findings_.safety(kName, "a backup does not match the log: " + wrong, std::move(subject));
}

void BackupOracle::at_end() {
  if (!last_) return;
  findings_.on_feature(sim::Feature::restore);
  std::string wrong = difference_when_restored(last_->pages, answers_, last_->applied, last_->applied.value());
  if (wrong.empty() && restores_twice_) wrong = fault_in_second_restore(last_->pages, answers_, last_->applied, findings_);
  if (!wrong.empty()) findings_.safety(kName, "a backup is unusable: " + wrong, last_->subject);
}

std::string BackupOracle::difference(std::string bytes, std::int64_t floor) {
  if (bytes.size() % node::kChecksumAlignment != node::kChecksumBytes)
    return "its " + std::to_string(bytes.size()) + " bytes are not a whole number of pages plus a checksum";
  const std::string checksum = bytes.substr(bytes.size() - node::kChecksumBytes);
  bytes.resize(bytes.size() - node::kChecksumBytes);
  node::Sha256 sum;
  sum.add(bytes);
  if (sum.value() != checksum) return "its checksum does not match its pages";
  bbolt::MemorySource source(bytes);
  const base::Result<BackupFile> file = BackupFile::open(source);
  if (!file) return file.error().detail;
  for (const std::string_view bucket : kBuckets) {
    const base::Result<std::optional<bbolt::Cursor>> found = file->pages().find(bucket);
    if (!found) return found.error().detail;
    if (!*found) return "it has no bucket " + std::string(bucket);
  }
  const base::Result<Texts> meta = records_of(*file, "meta");
  if (!meta) return meta.error().detail;
  const std::optional<std::uint64_t> applied = big_endian_in(*meta, "consistent_index");
  if (!applied || !big_endian_in(*meta, "term")) return "its bucket `meta` lacks the applied index or the term";
  const base::LogIndex index(*applied);
  if (!answers_.position(index)) return "its applied index is " + base::to_text(index) + ", which was never committed";
  std::string different = difference_in_rows(*file, index, floor);
  if (different.empty()) different = difference_in_hash(*file, index);
  if (different.empty()) different = difference_in_users(*file, index);
  if (different.empty()) different = difference_in_group(*file, index);
  if (!different.empty()) return "at index " + base::to_text(index) + ", " + different;
  last_ = Restorable{std::move(bytes), index, {}};
  return {};
}

std::string BackupOracle::difference_in_rows(const BackupFile& file, base::LogIndex applied, std::int64_t floor) const {
  const ModelPosition position = *answers_.position(applied);
  if (position.revision < floor) {
    return base::format("it ends at revision {}, but revision {} was visible before the backup was requested", position.revision, floor);
  }
  const base::Result<Texts> meta = records_of(file, "meta");
  if (!meta) return meta.error().detail;
  StoredRows rows;
  const auto compaction = [&](const char* name) -> std::int64_t {
    const auto found = meta->find(name);
    const auto revision = found == meta->end() ? std::nullopt : ::etcd::parse_revision_key(found->second);
    return revision ? revision->main : -1;
  };
  const std::int64_t scheduled = compaction("scheduledCompactRev");
  if (scheduled >= 0) rows.on_row(mvcc::make_compacted_row(mvcc::revision_from(scheduled)).view());
  std::uint64_t id = 0;
  const base::Status keys = file.visit("key", [&](std::string_view key, std::string_view value) -> base::Status {
    const std::optional<::etcd::RevisionKey> revision = ::etcd::parse_revision_key(key);
    if (!revision) return bad_backup_error("a key in the bucket `key` is not a revision");
    rows.on_row({sqlite::Bucket::key, ++id, revision->main, revision->sub * 2 + (revision->is_deletion ? 1 : 0), value});
    return {};
  });
  if (!keys) return keys.error().detail;
  id = 0;
  const base::Status leases = file.visit("lease", [&](std::string_view key, std::string_view value) -> base::Status {
    leasepb::Lease lease;
    if (key.size() != 8 || !parse(lease, value) || static_cast<std::uint64_t>(lease.id()) != ::etcd::read_big_endian(key)) {
      return bad_backup_error("the record of lease " + base::escaped(key) + " is malformed");
    }
    rows.on_row({sqlite::Bucket::lease, ++id, 0, 0, value});
    return {};
  });
  if (!leases) return leases.error().detail;
  const auto removal = compaction("finishedCompactRev") == scheduled ? StoredRows::Removal::over : StoredRows::Removal::under_way;
  std::string different = rows.difference(answers_.model(), position, removal);
  return different.empty() ? rows.difference(answers_.leases(), applied) : different;
}

std::string BackupOracle::difference_in_hash(const BackupFile& file, base::LogIndex applied) const {
  const Model& model = answers_.model();
  const ModelPosition position = *answers_.position(applied);
  const base::Result<::etcd::FileHash> hash = ::etcd::hash_kv_of(file, 0);
  if (!hash) return "hashing its keys failed: " + hash.error().detail;
  const std::uint32_t expected = hash_kv(model, position.revision, position.compacted);
  if (hash->revision != position.revision || hash->compacted != position.compacted || hash->hash != expected) {
    return base::format("the hash of its keys is {} at revision {}, compacted at {}, instead of {} at {}, compacted at {}", hash->hash,
                        hash->revision, hash->compacted, expected, position.revision, position.compacted);
  }
  const base::Result<::etcd::FileStatus> status = ::etcd::status_of(file);
  if (!status) return "reading its status failed: " + status.error().detail;
  const std::string all(1, '\0');
  const auto keys = static_cast<std::uint64_t>(model.range(all, all, position.revision, 0).count);
  return status->key_count == keys ? std::string() : base::format("its status counts {} keys instead of {}", status->key_count, keys);
}

std::string BackupOracle::difference_in_users(const BackupFile& file, base::LogIndex applied) const {
  UserRecords found;
  const base::Result<Texts> settings = records_of(file, "auth");
  if (!settings) return settings.error().detail;
  const auto enabled = settings->find("authEnabled");
  found.is_enabled = enabled != settings->end() && enabled->second == std::string(1, '\1');
  found.revision = big_endian_in(*settings, "authRevision").value_or(0);

  const base::Result<Texts> users = records_of(file, "authUsers");
  if (!users) return users.error().detail;
  for (const auto& [name, record] : *users) {
    authpb::User user;
    if (!parse(user, record) || user.name() != name || !user.has_options())
      return "the record of user " + base::escaped(name) + " is malformed or names another user";
    found.add(user);
  }

  const base::Result<Texts> roles = records_of(file, "authRoles");
  if (!roles) return roles.error().detail;
  for (const auto& [name, record] : *roles) {
    authpb::Role role;
    if (!parse(role, record) || role.name() != name)
      return "the record of role " + base::escaped(name) + " is malformed or names another role";
    found.roles[name];  // a role may have no permissions
    std::string last;
    for (const authpb::Permission& permission : role.keypermission()) {
      if (permission.key() < last) return "the permissions of role " + base::escaped(name) + " are not in order";
      last = permission.key();
      found.permit(name, permission);
    }
  }
  return found.difference(answers_.users().at(applied));
}

std::string BackupOracle::difference_in_group(const BackupFile& file, base::LogIndex applied) const {
  const BackedUpGroup& expected = log_.at(applied);
  const base::Result<Texts> alarms = records_of(file, "alarm");
  if (!alarms) return alarms.error().detail;
  std::set<std::pair<std::uint64_t, int>> found_alarms;
  for (const auto& [key, value] : *alarms) {
    etcdserverpb::AlarmMember alarm;
    if (!parse(alarm, key) || !value.empty()) return "an alarm record is malformed";
    found_alarms.emplace(alarm.memberid(), alarm.alarm());
  }
  if (found_alarms != expected.alarms) return "the alarms differ from those in the log";

  const base::Result<Texts> members = records_of(file, "members");
  if (!members) return members.error().detail;
  std::map<std::uint64_t, BackedUpMember> found_members;
  for (const auto& [key, record] : *members) {
    const Json json = Json::parse(record, nullptr, false);
    if (json.is_discarded() || !json.contains("id") || base::hex(json.at("id").get<std::uint64_t>()) != key)
      return "the record of member " + key + " is malformed";
    found_members[json.at("id").get<std::uint64_t>()] = {texts_in(json, "peerURLs"), json.value("isLearner", false), json.value("name", ""),
                                                         texts_in(json, "clientURLs")};
  }
  if (found_members != expected.members) return "the members differ from those in the log";

  const base::Result<Texts> removed = records_of(file, "members_removed");
  if (!removed) return removed.error().detail;
  Texts expected_removed;
  for (const std::uint64_t id : expected.removed) expected_removed.emplace(base::hex(id), "removed");
  if (*removed != expected_removed) return "the removed members differ from those in the log";
  const base::Result<Texts> cluster = records_of(file, "cluster");
  if (!cluster) return cluster.error().detail;
  const Texts expected_cluster = expected.cluster_version.empty() ? Texts() : Texts{{"clusterVersion", expected.cluster_version}};
  return *cluster == expected_cluster ? std::string() : "the cluster version is not " + expected.cluster_version;
}

}  // namespace sim::etcd
