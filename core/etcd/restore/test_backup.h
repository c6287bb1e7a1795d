// core/etcd/restore/test_backup.h: builds a backup in etcd's format for tests, one change at a time.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/api/auth_types.pb.h"
#include "core/api/lease_record.pb.h"
#include "core/api/maintenance.pb.h"
#include "storage/bbolt/test_file.h"
#include "storage/mvcc/record.h"

namespace etcd::testing::inline lockstep_internal {

inline std::string big_endian(std::uint64_t value) {
  std::string out;
  for (unsigned shift = 64; shift > 0; shift -= 8) out.push_back(static_cast<char>(value >> (shift - 8)));
  return out;
}

inline std::string revision_key(std::int64_t main, std::int64_t sub = 0, bool is_deletion = false) {
  return big_endian(static_cast<std::uint64_t>(main)) + "_" + big_endian(static_cast<std::uint64_t>(sub)) + (is_deletion ? "t" : "");
}

class TestBackup {
 public:
  explicit TestBackup(bbolt::testing::Shape shape = {}) : file(shape) {
    for (const char* const bucket :
         {"alarm", "auth", "authRoles", "authUsers", "cluster", "key", "lease", "members", "members_removed", "meta"})
      file[bucket];
    file["meta"]["storageVersion"] = "3.7.0";
    file["members"]["8e9e05c52164694d"] = R"({"id":10276657743932975437,"peerURLs":["http://old:2380"],"name":"old"})";
  }

  TestBackup& put(const std::string& key, const std::string& value, std::int64_t lease = 0) {
    Version& version = versions_[key];
    ++revision;
    if (version.count++ == 0) version.created = revision;
    file["key"][revision_key(revision)] = mvcc::encode({key, version.created, revision, version.count, value, lease});
    return *this;
  }
  TestBackup& erase(const std::string& key) {
    versions_.erase(key);
    file["key"][revision_key(++revision, 0, true)] = mvcc::encode({.key = key});
    return *this;
  }
  TestBackup& compact(std::int64_t at, const char* what = "finishedCompactRev") {
    file["meta"][what] = revision_key(at);
    return *this;
  }
  TestBackup& lease(std::int64_t id, std::int64_t ttl) {
    leasepb::Lease lease;
    lease.set_id(id);
    lease.set_ttl(ttl);
    file["lease"][big_endian(static_cast<std::uint64_t>(id))] = lease.SerializeAsString();
    return *this;
  }
  TestBackup& alarm(etcdserverpb::AlarmType type, std::uint64_t member) {
    etcdserverpb::AlarmMember alarm;
    alarm.set_alarm(type);
    alarm.set_memberid(member);
    file["alarm"][alarm.SerializeAsString()] = "";
    return *this;
  }

  bbolt::testing::TestFile file;
  std::int64_t revision = 1;

 private:
  struct Version {
    std::int64_t created = 0;
    std::int64_t count = 0;
  };
  std::map<std::string, Version> versions_;
};

}  // namespace etcd::testing
