// Tests the backup oracle with correct and incorrect files.
#include "sim/etcd/backup/backup_oracle.h"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/api/auth.pb.h"
#include "core/api/auth_types.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/lease_record.pb.h"
#include "core/api/membership.pb.h"
#include "core/node/backup/sha256.h"
#include "core/replica/command.h"
#include "storage/bbolt/writer.h"
#include "storage/mvcc/row_key.h"

namespace sim::etcd {

namespace {

using ::etcd::CommandKind;
using Buckets = std::map<std::string, std::map<std::string, std::string>>;

std::string number(std::uint64_t value) {
  std::string out;
  mvcc::append_big_endian(out, value);
  return out;
}

std::string written(const Buckets& buckets) {
  std::string out;
  bbolt::FileShape shape;
  for (const bool is_counting : {true, false}) {
    auto writer = is_counting ? std::make_unique<bbolt::FileWriter>() : std::make_unique<bbolt::FileWriter>(shape, out);
    for (const auto& [name, records] : buckets) {
      writer->begin_bucket(name);
      for (const auto& [key, value] : records) writer->add(key, value);
      writer->end_bucket();
    }
    shape = writer->finish();
  }
  node::Sha256 sum;
  sum.add(out);
  return out + sum.value();
}

// A log with a member, a user, a lease and a version.
struct BackupFixture {
  BackupFixture() {
    membershippb::Member member;
    member.set_id(255);
    member.mutable_raft_attributes()->add_peer_urls("http://m1:2380");
    member.mutable_member_attributes()->set_name("m1");
    commit(CommandKind::publish_member, member);
    membershippb::ClusterVersionSetRequest version;
    version.set_ver("3.7.0");
    commit(CommandKind::set_cluster_version, version);
    etcdserverpb::AuthUserAddRequest user;
    user.set_name("ann");
    user.set_hashedpassword("aGFzaA==");  // in base64
    commit(CommandKind::user_add, user);
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(7);
    grant.set_ttl(60);
    commit(CommandKind::lease_grant, grant);
  }
  void commit(CommandKind kind, const google::protobuf::MessageLite& message) {
    ++index;
    const std::string command = ::etcd::encode_command(kind, message);
    const base::Entry entry{{base::Term(1), base::LogIndex(index)},
                            base::EntryKind::command,
                            std::make_shared<const std::string>(replica::encode_command({}, command))};
    answers.on_committed(entry);
    oracle.on_committed(entry);
  }

  Buckets right() const {
    Buckets out;
    for (const char* name : {"alarm", "auth", "authRoles", "authUsers", "cluster", "key", "lease", "members", "members_removed", "meta"})
      out[name];
    authpb::User user;
    user.set_name("ann");
    user.set_password("hash");
    user.mutable_options();
    leasepb::Lease lease;
    lease.set_id(7);
    lease.set_ttl(60);
    out["auth"]["authRevision"] = number(2);
    out["authUsers"]["ann"] = user.SerializeAsString();
    out["cluster"]["clusterVersion"] = "3.7.0";
    out["lease"][number(7)] = lease.SerializeAsString();
    out["members"]["ff"] = R"({"id":255,"peerURLs":["http://m1:2380"],"name":"m1"})";
    out["meta"]["consistent_index"] = number(4);
    out["meta"]["term"] = number(1);
    return out;
  }
  std::string judge(std::string file) {
    oracle.on_saved(std::move(file), oracle.floor(false), {});
    return findings.verdict().message;
  }

  std::uint64_t index = 0;
  Findings findings;
  KvOracle answers{findings, StaleReads::nothing};
  BackupOracle oracle{answers, StaleReads::anything, findings};
};

}  // namespace

TEST_CASE("a backup that matches the log passes") {
  BackupFixture fixture;
  CHECK(fixture.judge(written(fixture.right())) == "");
  CHECK(fixture.oracle.count() == 1);
}

TEST_CASE("a backup with missing or different data is reported") {
  struct Case {
    std::string_view says;
    std::function<void(Buckets&)> change;
  };
  const Case cases[] = {
      {"which was never committed", [](Buckets& b) { b["meta"]["consistent_index"] = number(5); }},
      {"it has no bucket alarm", [](Buckets& b) { b.erase("alarm"); }},
      {"the store lacks lease 7", [](Buckets& b) { b["lease"].clear(); }},
      {"which no write in the log produced", [](Buckets& b) { b["key"][number(2) + "_" + number(0)] = "\n\x01k"; }},
      {"the auth revision", [](Buckets& b) { b["auth"]["authRevision"] = number(1); }},
      {"the users differ", [](Buckets& b) { b["authUsers"].clear(); }},
      {"the members differ", [](Buckets& b) { b["members"].clear(); }},
      {"the removed members differ", [](Buckets& b) { b["members_removed"]["ff"] = "removed"; }},
      {"the cluster version", [](Buckets& b) { b["cluster"].clear(); }},
  };
  for (const Case& c : cases) {
    CAPTURE(c.says);
    BackupFixture fixture;
    Buckets buckets = fixture.right();
    c.change(buckets);
    CHECK(fixture.judge(written(buckets)).find(c.says) != std::string::npos);
  }
}

TEST_CASE("a truncated or corrupted backup is reported") {
  BackupFixture fixture;
  std::string file = written(fixture.right());
  CHECK(fixture.judge(file.substr(0, file.size() - 32)).find("not a whole number of pages plus a checksum") != std::string::npos);
  BackupFixture another;
  file[9'000] = static_cast<char>(file[9'000] ^ 1);
  CHECK(another.judge(file).find("its checksum does not match") != std::string::npos);
}

}  // namespace sim::etcd
