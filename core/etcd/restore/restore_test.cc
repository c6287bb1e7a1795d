// Members that start from a backup.
#include "core/etcd/restore/restore.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/auth/passwords.h"
#include "core/etcd/restore/test_backup.h"
#include "core/etcd/server/options.h"
#include "core/etcd/state/leases.h"
#include "core/etcd/testing/test_changing.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_server.h"

namespace etcd {
namespace {

using testing::TestBackup;
using testing::TestCluster;
using testing::TestServer;
using namespace std::chrono_literals;

struct Patient final : node::RestoreTimeouts {
  explicit Patient(int looks = -1) : looks_left(looks) {}  // for ever
  bool is_over() override { return looks_left-- == 0; }
  int looks_left;
};

// Wants to know how far it is.
struct Curious final : node::RestoreTimeouts {
  bool is_over() override { return false; }
  void on_rows(std::uint64_t written, std::uint64_t all) override { told.emplace_back(written, all); }
  std::vector<std::pair<std::uint64_t, std::uint64_t>> told;
};

// Its machine loses power instead.
struct Unlucky final : node::RestoreTimeouts {
  Unlucky(io::sim::Node& on, int looks) : node(on), looks_left(looks) {}
  bool is_over() override {
    if (looks_left-- == 0) node.crash(io::sim::CrashKind::power_loss);
    return false;
  }
  io::sim::Node& node;
  int looks_left;
};

base::Result<RestoredRows> restore(io::sim::Node& node, const ServerConfig& config, const std::string& bytes, std::uint64_t bump,
                                   node::RestoreTimeouts& patience) {
  bbolt::MemorySource source(bytes);
  const base::Result<BackupFile> file = BackupFile::open(source);
  if (!file) return base::fail(file.error());
  RestorePlan plan{node::initial_ids(config), bump, node::store_options(config.tuning), node::log_options(config.tuning)};
  return restore_member(node.world().disk, node.world().random, *file, plan, patience);
}
base::Result<RestoredRows> restore(io::sim::Node& node, const ServerConfig& config, const std::string& bytes, std::uint64_t bump = 0) {
  Patient patience;
  return restore(node, config, bytes, bump, patience);
}

void restore_and_start(TestServer& server, const std::string& bytes, std::uint64_t bump = 0) {
  const base::Result<RestoredRows> restored = restore(server.member, server.config, bytes, bump);
  REQUIRE_MESSAGE(restored.has_value(), restored.error().detail);
  server.start();
}

base::Status check_backup(const std::string& bytes) {
  bbolt::MemorySource source(bytes);
  const base::Result<BackupFile> file = BackupFile::open(source);
  return file ? check_restorable(*file) : base::fail(file.error());
}

// A backup of a running member.
std::string saved_from(TestServer& server) {
  struct SavedBackup final : rpc::ClientCall {
    void on_message(std::string_view message) override {
      etcdserverpb::SnapshotResponse response;
      REQUIRE(response.ParseFromArray(message.data(), static_cast<int>(message.size())));
      bytes += response.blob();
    }
    void on_status(const rpc::Status& with) override { status = with; }
    std::string bytes;
    std::optional<rpc::Status> status;
  } saving;
  server.channel->open_stream("/etcdserverpb.Maintenance/Snapshot", {}, saving);
  server.channel->send(saving, "");
  server.channel->half_close(saving);
  REQUIRE(server.sim.run_until([&] { return saving.status.has_value(); }, 30s));
  REQUIRE_MESSAGE(saving.status->code == rpc::StatusCode::ok, saving.status->message);
  return saving.bytes;
}

template <typename Record>
Record named_record(const std::string& name) {
  Record record;
  record.set_name(name);
  return record;
}

constexpr std::int64_t kLargestNumber = std::numeric_limits<std::int64_t>::max();

std::vector<std::string> names_in(io::sim::Node& node) { return *node.world().disk.list(""); }

}  // namespace

TEST_SUITE("restore") {
  TEST_CASE("a member goes on with the keys and the whole history of a backup") {
    TestServer server;
    TestBackup backup;
    backup.put("a", "1").put("b", "2").put("a", "3").erase("b").put("c", "4");
    restore_and_start(server, backup.file.bytes());
    const auto all = server.get(std::string(1, '\0'), std::string(1, '\0'));
    CHECK(testing::text_of(all.body) == "a=3@2/4v2 c=4@6/6v1");
    CHECK(all.body.header().revision() == 6);
    CHECK(testing::text_of(server.get("a", "z", 3).body) == "a=1@2/2v1 b=2@3/3v1");
    CHECK(server.put("a", "5").body.header().revision() == 7);
    CHECK(testing::text_of(server.get("a").body) == "a=5@2/7v3");
    server.stop();
    server.start();
    CHECK(testing::text_of(server.get("a").body) == "a=5@2/7v3");
  }

  TEST_CASE("a restore reports the total number of rows, and how many it has written") {
    TestServer server;
    TestBackup backup;
    for (int i = 0; i < 3; ++i) backup.put("large", std::string(1U << 20U, 'v'));
    Curious curious;
    REQUIRE(restore(server.member, server.config, backup.file.bytes(), 0, curious).has_value());
    REQUIRE(curious.told.size() >= 3);
    CHECK(std::is_sorted(curious.told.begin(), curious.told.end()));
    CHECK(curious.told.front().first < curious.told.back().first);
    CHECK(curious.told.back().first == curious.told.back().second);
  }

  TEST_CASE("what was compacted stays compacted") {
    for (const char* const what : {"scheduledCompactRev", "finishedCompactRev"}) {
      TestServer server;
      TestBackup backup;
      backup.put("a", "1").put("a", "2").put("a", "3").compact(3, what);
      restore_and_start(server, backup.file.bytes());
      CHECK(server.get("a", "", 2).status.message == "etcdserver: mvcc: required revision has been compacted");
      CHECK(testing::text_of(server.get("a", "", 3).body) == "a=2@2/3v2");
    }
  }

  TEST_CASE("where everything was deleted and compacted the revisions go on behind that") {
    TestServer server;
    TestBackup backup;
    backup.put(std::string(3, '\0'), "1").compact(9);
    backup.file["key"].clear();
    restore_and_start(server, backup.file.bytes());
    const auto all = server.get(std::string(1, '\0'), std::string(1, '\0'));
    CHECK(all.body.kvs_size() == 0);
    CHECK(all.body.header().revision() == 9);
    CHECK(server.put("a", "1").body.header().revision() == 10);
  }

  TEST_CASE("the last row of a store with a bumped revision does not delete a client's key of zeros") {
    TestServer server;
    TestBackup backup;
    const std::string zeros(2, '\0');
    backup.put(zeros, "1").put("a", "2");
    restore_and_start(server, backup.file.bytes(), 100);
    CHECK(server.get(zeros).body.kvs_size() == 1);
  }

  TEST_CASE("an empty backup gives an empty member") {
    TestServer server;
    restore_and_start(server, TestBackup().file.bytes());
    CHECK(server.put("a", "1").body.header().revision() == 2);
  }

  TEST_CASE("revisions that are bumped leave the old ones compacted") {
    TestServer server;
    TestBackup backup;
    backup.put(std::string(1, '\0'), "a key of zeros").put("a", "1").put("a", "2");
    restore_and_start(server, backup.file.bytes(), 10'000);
    const auto all = server.get(std::string(1, '\0'), std::string(1, '\0'));
    CHECK(all.body.header().revision() == 10'004);
    CHECK(all.body.kvs_size() == 2);
    CHECK(testing::text_of(server.get("a").body) == "a=2@3/4v2");
    CHECK(server.get("a", "", 10'003).status.message == "etcdserver: mvcc: required revision has been compacted");
    CHECK(server.get("a", "", 10'004).ok());
    server.stop();
    server.start();
    CHECK(server.put("a", "3").body.header().revision() == 10'005);
  }

  TEST_CASE("the record that a bumped backup of etcd ends with changes nothing") {
    TestServer server;
    TestBackup backup;
    backup.put("a", "1");
    backup.file["key"][testing::revision_key(1002)] = "";
    backup.compact(1002, "scheduledCompactRev");
    restore_and_start(server, backup.file.bytes());
    const auto all = server.get(std::string(1, '\0'), std::string(1, '\0'));
    CHECK(testing::text_of(all.body) == "a=1@2/2v1");
    CHECK(all.body.header().revision() == 1002);
  }

  TEST_CASE("leases keep their keys, and a key whose lease is gone stays") {
    TestServer server;
    TestBackup backup;
    backup.lease(7, 600).lease(-8, 60).put("a", "1", 7).put("b", "2", 99).put("c", "3", 98).put("c", "4");
    const base::Result<RestoredRows> restored = restore(server.member, server.config, backup.file.bytes());
    REQUIRE(restored.has_value());
    CHECK(restored->missing_lease_count == 1);
    server.start();
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(7);
    request.set_keys(true);
    const auto told = server.call<etcdserverpb::LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", request);
    REQUIRE(told.ok());
    CHECK(told.body.grantedttl() == 600);
    REQUIRE(told.body.keys_size() == 1);
    CHECK(told.body.keys(0) == "a");
    etcdserverpb::LeaseRevokeRequest revoke;
    revoke.set_id(7);
    REQUIRE(server.call<etcdserverpb::LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", revoke).ok());
    server.sim.run_for(std::chrono::hours(10));
    CHECK(testing::text_of(server.get("a", "z").body) == "b=2@3/3v1 c=4@4/5v2");
  }

  TEST_CASE("users log in as before, and may do what they might") {
    TestServer server;
    TestBackup backup;
    backup.put("open", "1").put("closed", "2");
    authpb::Role root, reader;
    root.set_name("root");
    reader.set_name("reader");
    authpb::Permission& permission = *reader.add_keypermission();
    permission.set_key("open");
    backup.file["authRoles"]["root"] = root.SerializeAsString();
    backup.file["authRoles"]["reader"] = reader.SerializeAsString();
    for (const std::string name : {"root", "reader"}) {
      authpb::User user;
      user.set_name(name);
      user.set_password(hash_password("secret of " + name, kBcryptCostMin, "sixteen bytes of"));
      user.add_roles(name);
      backup.file["authUsers"][name] = user.SerializeAsString();
    }
    backup.file["auth"]["authEnabled"] = std::string(1, '\1');
    backup.file["auth"]["authRevision"] = testing::big_endian(9);
    restore_and_start(server, backup.file.bytes());
    CHECK(server.get("open").status.message == "etcdserver: user name is empty");
    etcdserverpb::AuthenticateRequest request;
    request.set_name("reader");
    request.set_password("secret of reader");
    const auto token = server.call<etcdserverpb::AuthenticateResponse>("/etcdserverpb.Auth/Authenticate", request);
    REQUIRE_MESSAGE(token.ok(), token.status.message);
    rpc::CallOptions as_reader;
    as_reader.metadata.emplace_back("token", token.body.token());
    etcdserverpb::RangeRequest range;
    range.set_key("open");
    CHECK(server.call<etcdserverpb::RangeResponse>("/etcdserverpb.KV/Range", range, as_reader).body.kvs_size() == 1);
    range.set_key("closed");
    CHECK(server.call<etcdserverpb::RangeResponse>("/etcdserverpb.KV/Range", range, as_reader).status.message ==
          "etcdserver: permission denied");
  }

  TEST_CASE("the revision of users stays when all users and roles were deleted") {
    TestServer server;
    TestBackup backup;
    backup.put("a", "1");
    backup.file["auth"]["authRevision"] = testing::big_endian(3);
    restore_and_start(server, backup.file.bytes());
    const auto status = server.call<etcdserverpb::AuthStatusResponse>("/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest());
    REQUIRE_MESSAGE(status.ok(), status.status.message);
    CHECK(status.body.authrevision() == 3);
  }

  TEST_CASE("alarms survive a restore") {
    TestServer server;
    TestBackup backup;
    backup.alarm(etcdserverpb::NOSPACE, 77);
    restore_and_start(server, backup.file.bytes());
    etcdserverpb::AlarmRequest request;
    request.set_action(etcdserverpb::AlarmRequest::GET);
    const auto alarms = server.call<etcdserverpb::AlarmResponse>("/etcdserverpb.Maintenance/Alarm", request);
    REQUIRE(alarms.body.alarms_size() == 1);
    CHECK(alarms.body.alarms(0).memberid() == 77);
  }

  TEST_CASE("members that are restored from one file are one cluster") {
    TestBackup backup;
    for (int i = 0; i < 300; ++i) backup.put("k" + std::to_string(i % 20), std::to_string(i));
    TestCluster cluster(3);
    for (const auto& member : cluster.members) {
      const base::Result<RestoredRows> restored = restore(member->node, member->config, backup.file.bytes());
      REQUIRE_MESSAGE(restored.has_value(), restored.error().detail);
    }
    // As etcd's users start members of a restored cluster: either way.
    cluster[1].config.is_joining = true;
    cluster.start();
    CHECK(cluster.put(0, "k1", "new").body.header().revision() == 302);
    for (std::size_t i = 0; i < 3; ++i) {
      CHECK(cluster.get(i, "k1") == "new");
      CHECK(cluster.get(i, "k19") == "299");
    }
    const auto members =
        cluster.call<etcdserverpb::MemberListResponse>(0, "/etcdserverpb.Cluster/MemberList", etcdserverpb::MemberListRequest());
    CHECK(members.body.members_size() == 3);
  }

  // The log of a restored member starts after the backup, so a member that joins needs a snapshot first.
  TEST_CASE("a restored member takes in others") {
    TestBackup backup;
    backup.lease(7, 600).put("leased", "1", 7);
    for (int i = 0; i < 300; ++i) backup.put("k" + std::to_string(i % 20), std::to_string(i));
    testing::Changing cluster(1);
    const base::Result<RestoredRows> restored = restore(cluster[0].node, cluster[0].config, backup.file.bytes(), 1000);
    REQUIRE_MESSAGE(restored.has_value(), restored.error().detail);
    cluster.start();
    const std::size_t second = cluster.grow(0, "m2");
    const std::size_t third = cluster.grow(0, "m3");
    CHECK(cluster.get(third, "k19", true) == "299");
    const std::uint64_t first = cluster.id(0);
    REQUIRE(cluster.remove(second, first).ok());
    cluster[0].crash(io::sim::CrashKind::power_loss);
    CHECK(cluster.get(second, "leased") == "1");
    CHECK(cluster.put(third, "k1", "new").body.header().revision() == 1303);
  }

  TEST_CASE("a restore that was cut short is no member, and an error leaves nothing") {
    TestBackup backup;
    for (int i = 0; i < 20'000; ++i) backup.put("k" + std::to_string(i), std::string(100, 'v'));
    const std::string bytes = backup.file.bytes();
    bool was_last = false;
    for (int looks = 0; !was_last; ++looks) {
      CAPTURE(looks);
      TestServer server;
      Patient patience(looks);
      const base::Result<RestoredRows> restored = restore(server.member, server.config, bytes, 0, patience);
      was_last = restored.has_value();
      if (!was_last) CHECK(restored.error().detail == "interrupted");
      CHECK(names_in(server.member) == (was_last ? std::vector<std::string>{"store-1", "wal"} : std::vector<std::string>{}));
    }
  }

  TEST_CASE("when the power fails there is a whole member, or none that starts") {
    TestBackup backup;
    for (int i = 0; i < 20'000; ++i) backup.put("k" + std::to_string(i), std::string(100, 'v'));
    const std::string bytes = backup.file.bytes();
    bool was_last = false;
    for (int looks = 0; !was_last; ++looks) {
      CAPTURE(looks);
      TestServer server;
      Unlucky unlucky(server.member, looks);
      was_last = restore(server.member, server.config, bytes, 0, unlucky).has_value();
      server.sim.run_for(std::chrono::hours(1));  // which the disk may have taken
      if (was_last) {
        CHECK(server.member.is_durable("wal/0000000000000001.log"));
        CHECK(server.member.is_durable("store-1/db"));
        server.member.crash(io::sim::CrashKind::power_loss);
      }
      server.member.restart();
      const std::vector<std::string> names = names_in(server.member);
      const auto has = [&](std::string_view name) { return std::find(names.begin(), names.end(), name) != names.end(); };
      CHECK(has("wal") == was_last);
      CHECK((has("wal") || names.empty() || has(node::kUnfinishedRestore)));
      if (!was_last) continue;
      server.start();
      CHECK(testing::text_of(server.get("k7").body) == "k7=" + std::string(100, 'v') + "@9/9v1");
    }
  }

  TEST_CASE("what is no backup, or a damaged one, is refused before anything is written") {
    TestServer server;
    const auto why = [&](const std::string& bytes) {
      const base::Result<RestoredRows> restored = restore(server.member, server.config, bytes);
      REQUIRE_FALSE(restored.has_value());
      CHECK(names_in(server.member).empty());
      return restored.error().detail;
    };
    CHECK(why("") == "the file is not an etcd snapshot: it is empty");
    CHECK(why("\x1f\x8b\x08 and so on") == "the file is not an etcd snapshot: it is compressed by gzip: run `gunzip` on it first");
    CHECK(why("SQLite format 3").find("copy the whole data directory") != std::string::npos);
    bbolt::testing::TestFile other;
    other["pages"]["a"] = "b";
    CHECK(why(other.bytes()) == "the file is not an etcd snapshot: it is a bbolt file of another program, without a bucket `key`");
    TestBackup backup;
    backup.put("a", "1");
    backup.file["key"][testing::revision_key(2)] = "no record";
    CHECK(why(backup.file.bytes()) == "the record of revision 2/0 cannot be read by this version");
    CHECK(why(backup.file.bytes().substr(0, 8192)).find("truncated") != std::string::npos);
  }

  TEST_CASE("content that a member could not continue with is refused, by a check as by a restore") {
    const std::string latin1 = "z\xfcrich";
    const std::pair<std::string_view, std::function<void(TestBackup&)>> cases[] = {
        {"user \"z\\u00fcrich\" whose name is not UTF-8",
         [&](TestBackup& b) { b.file["authUsers"][latin1] = named_record<authpb::User>(latin1).SerializeAsString(); }},
        {"role \"z\\u00fcrich\" whose name is not UTF-8",
         [&](TestBackup& b) { b.file["authRoles"][latin1] = named_record<authpb::Role>(latin1).SerializeAsString(); }},
        {"that cannot be read", [](TestBackup& b) { b.file["authRoles"]["r"] = "\x0a\x7f"; }},
        {"too many users, roles and permissions",
         [](TestBackup& b) {
           std::string permissions("\x12\0", 2);
           while (permissions.size() < 8'000'000) permissions += permissions;
           b.file["authRoles"]["r"] = named_record<authpb::Role>("r").SerializeAsString() + permissions;
         }},
        {"auth revision", [](TestBackup& b) { b.file["auth"]["authRevision"] = std::string(8, '\xff'); }},
        {"too high", [](TestBackup& b) { b.compact(kLargestNumber); }},
        {"too high", [](TestBackup& b) { b.file["key"][testing::revision_key(kCounterMax + 1)] = ""; }},
        {"revision 2/0", [](TestBackup& b) { b.file["key"][testing::revision_key(2)] = mvcc::encode({"a", 2, 2, kLargestNumber}); }},
        {"not a lease", [](TestBackup& b) { b.lease(0, 5); }},
    };
    for (const auto& c : cases) {
      CAPTURE(c.first);
      TestServer server;
      TestBackup backup;
      c.second(backup);
      const std::string bytes = backup.file.bytes();
      const base::Result<RestoredRows> restored = restore(server.member, server.config, bytes);
      REQUIRE_FALSE(restored.has_value());
      CHECK_MESSAGE(restored.error().detail.find(c.first) != std::string::npos, restored.error().detail);
      const base::Status checked = check_backup(bytes);
      REQUIRE_FALSE(checked.has_value());
      CHECK(checked.error().detail == restored.error().detail);
    }
  }

  TEST_CASE("extreme content that is accepted can be read, changed, compacted and backed up") {
    TestBackup backup;
    backup.lease(7, kLargestNumber).lease(-kLargestNumber - 1, -kLargestNumber - 1).put("leased", "1", 7);
    leasepb::Lease checkpointed;
    checkpointed.set_id(8);
    checkpointed.set_remainingttl(kLargestNumber);
    backup.file["lease"][testing::big_endian(8)] = checkpointed.SerializeAsString();
    // A tag of seven bytes, which protobuf does not read.
    backup.file["key"][testing::revision_key(3)] = std::string("\x8a\x80\x80\x80\x80\x80\0", 7) + mvcc::encode({"odd", 3, 3, 1}).substr(1);
    backup.file["key"][testing::revision_key(4, 0, true)] = mvcc::encode({.key = "never", .lease = 9});
    backup.file["key"][testing::revision_key(5, kLargestNumber / 2 - 1)] = mvcc::encode({"old", 1, 5, kCounterMax - 1});
    backup.revision = kCounterMax - 10;
    backup.put("new", "1");
    backup.file["auth"]["authRevision"] = testing::big_endian(kCounterMax - 1);
    // One alarm of an unknown type, with its fields in both orders.
    backup.file["alarm"]["\x08\x01\x10\x09"] = backup.file["alarm"]["\x10\x09\x08\x01"] = "";
    backup.file["cluster"]["clusterVersion"] = "0.0.0";
    TestServer server;
    restore_and_start(server, backup.file.bytes());
    server.sim.run_for(1min);
    CHECK(server.get("a", "z").body.kvs_size() == 4);
    CHECK(server.put("old", "2", true).ok());
    CHECK(server.call<etcdserverpb::AuthRoleAddResponse>("/etcdserverpb.Auth/RoleAdd", named_record<etcdserverpb::AuthRoleAddRequest>("r"))
              .ok());
    for (const std::int64_t id : {7, 8}) {
      etcdserverpb::LeaseTimeToLiveRequest request;
      request.set_id(id);
      const auto lease = server.call<etcdserverpb::LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", request);
      CHECK(lease.body.ttl() > kLeaseTtlMax - 100);
    }
    etcdserverpb::CompactionRequest compaction;
    compaction.set_revision(backup.revision);
    compaction.set_physical(true);
    CHECK(server.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", compaction).ok());
    server.stop();
    server.start();
    TestServer second;
    restore_and_start(second, saved_from(server));
    CHECK(testing::text_of(second.get("a", "z").body) == testing::text_of(server.get("a", "z").body));
  }

  TEST_CASE("the largest bump leaves a member whose backup can be restored") {
    TestServer server;
    const std::string bytes = TestBackup().file.bytes();
    CHECK_FALSE(restore(server.member, server.config, bytes, std::numeric_limits<std::uint64_t>::max()).has_value());
    restore_and_start(server, bytes, kLargestNumber / 2 - 1);
    CHECK(server.put("a", "1").ok());
    CHECK(check_backup(saved_from(server)).has_value());
  }

  TEST_CASE("a disk that is too small is said to be before anything is written") {
    TestServer server;
    server.config.tuning.log_segment_bytes = std::uint64_t{1} << 60U;
    const base::Result<RestoredRows> restored = restore(server.member, server.config, TestBackup().file.bytes());
    REQUIRE_FALSE(restored.has_value());
    CHECK(restored.error().code == base::Code::no_space);
    CHECK(names_in(server.member).empty());
  }
}

}  // namespace etcd
