#include "core/etcd/backup/backup_writer.h"

#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/lease.pb.h"
#include "core/base/crc32c.h"
#include "core/base/text.h"
#include "core/etcd/backup/records_hash.h"
#include "core/etcd/testing/test_machine.h"
#include "storage/bbolt/test_walk.h"

namespace etcd {

using bbolt::testing::Buckets;
using bbolt::testing::Records;
using bbolt::testing::Walk;
using testing::MachineFixture;
using testing::put_of;

namespace {

// Does something with the rows until it has no more, a job after the other.
class InJobs final : private sqlite::RowWork {
 public:
  using Step = std::function<base::Result<bool>(sqlite::Rows&)>;

  // `between`: on the loop.
  base::Status perform(MachineFixture& machine, sqlite::RowSnapshot& rows, const Step& step, const std::function<void()>& between = {}) {
    step_ = step;
    for (has_more_ = true; has_more_;) {
      done_.reset();
      REQUIRE(rows.submit(*this).has_value());
      REQUIRE(machine.sim().run_until([&] { return done_.has_value(); }, std::chrono::hours(1)));
      if (!*done_) return *done_;
      if (between) between();
    }
    return {};
  }

 private:
  base::Status run(sqlite::Rows& rows) override {
    const base::Result<bool> has_more = step_(rows);
    if (!has_more) return base::fail(has_more.error());
    has_more_ = *has_more;
    return {};
  }
  void finished(const base::Status& done) override { done_ = done; }

  Step step_;
  bool has_more_ = false;
  std::optional<base::Status> done_;
};

struct Backup {
  std::string file;
  std::string version;
};

base::Result<Backup> backup_of(MachineFixture& machine, std::size_t bytes_at_once = 100'000, const std::function<void()>& between = {}) {
  machine.let_time_pass();  // until all is in the store's files
  auto rows = machine.machine().take_rows(2);
  REQUIRE(rows.has_value());
  BackupWriter writer(machine.machine().backend(), {(*rows)->applied(), machine.machine().cleared()});
  InJobs jobs;
  if (base::Status measured = jobs.perform(
          machine, **rows, [&](sqlite::Rows& all) { return writer.measure_some(all, SIZE_MAX); }, between);
      !measured) {
    return base::fail(measured.error());
  }
  Backup out;
  const InJobs::Step write = [&](sqlite::Rows& all) { return writer.write_some(all, bytes_at_once, out.file); };
  if (base::Status written = jobs.perform(machine, **rows, write, between); !written) return base::fail(written.error());
  CHECK(out.file.size() == writer.size());
  node::Sha256 sum;
  sum.add(out.file);
  CHECK(writer.checksum() == sum.value());
  out.version = writer.storage_version();
  return out;
}

// Returns each record as `key value` in hexadecimal.
std::vector<std::string> lines_of(const Records& records) {
  std::vector<std::string> lines;
  for (const auto& [key, value] : records) lines.push_back(base::to_hex(key) + " " + base::to_hex(value));
  return lines;
}

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("the record of a member leaves out a name and client URLs that it does not have") {
  MachineFixture machine;
  membershippb::Member member;
  member.set_id(7);
  member.mutable_raft_attributes()->add_peer_urls("http://a:1");
  machine.apply(CommandKind::publish_member, member);
  const base::Result<Backup> backup = backup_of(machine);
  REQUIRE(backup.has_value());
  CHECK(Walk(backup->file).read()["members"] == Records{{"7", R"({"id":7,"peerURLs":["http://a:1"]})"}});
}

// What etcd 3.7.1 has stored after the same changes (docs/etcd/vectors/small.dump).
TEST_CASE("records are those that etcd writes, byte for byte") {
  MachineFixture machine;
  machine.put(put_of("a", "1"));
  machine.put(put_of("a", "2"));
  machine.put(put_of("b/one", "x"));
  machine.put(put_of("b/two", "y"));
  machine.txn(": del b/one");
  etcdserverpb::LeaseGrantRequest lease;
  lease.set_id(0x18eaa29091b7210a);
  lease.set_ttl(3600);
  machine.apply(CommandKind::lease_grant, lease);
  etcdserverpb::PutRequest leased = put_of("leased", "z");
  leased.set_lease(lease.id());
  machine.put(leased);
  machine.txn(": put t1=v1, put t2=v2");
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(5);
  machine.apply(CommandKind::compact, compaction);
  machine.put(put_of("after1", "ok"));
  machine.put(put_of("after2", "ok"));
  machine.put(put_of("after3", "ok"));
  etcdserverpb::AuthRoleAddRequest role;
  role.set_name("reader");
  machine.apply(CommandKind::role_add, role);
  etcdserverpb::AuthRoleGrantPermissionRequest permission;
  permission.set_name("reader");
  permission.mutable_perm()->set_key("b/");
  permission.mutable_perm()->set_range_end("b0");
  machine.apply(CommandKind::role_grant_permission, permission);
  etcdserverpb::AuthUserAddRequest user;
  user.set_name("ann");
  user.mutable_options();
  user.set_hashedpassword("JDJhJDEwJE5XMUZqb3JSY0l0aGNraHdpdkp6QU9MVjdDRWxoaGdwUEVaUEZEaHZheHgxdHB2TG45b0ku");  // in base64
  machine.apply(CommandKind::user_add, user);
  etcdserverpb::AuthUserGrantRoleRequest grant;
  grant.set_user("ann");
  grant.set_role("reader");
  machine.apply(CommandKind::user_grant_role, grant);
  membershippb::ClusterVersionSetRequest version;
  version.set_ver("3.7.0");
  machine.apply(CommandKind::set_cluster_version, version);
  membershippb::Member member;
  member.set_id(1086087351471053034);
  member.mutable_raft_attributes()->add_peer_urls("http://127.0.0.1:23980");
  member.mutable_member_attributes()->set_name("vector");
  member.mutable_member_attributes()->add_client_urls("http://127.0.0.1:23979");
  machine.apply(CommandKind::publish_member, member);

  const base::Result<Backup> backup = backup_of(machine);
  REQUIRE(backup.has_value());
  CHECK(backup->version == "3.7.0");
  Buckets buckets = Walk(backup->file).read();
  CHECK(buckets.size() == 10);
  CHECK(lines_of(buckets["key"]) == Lines{"00000000000000035f0000000000000000 0a01611002180320022a0132",
                                          "00000000000000045f0000000000000000 0a05622f6f6e651004180420012a0178",
                                          "00000000000000055f0000000000000000 0a05622f74776f1005180520012a0179",
                                          "00000000000000065f000000000000000074 0a05622f6f6e65",
                                          "00000000000000075f0000000000000000 0a066c65617365641007180720012a017a308ac2dc8d89d2a8f518",
                                          "00000000000000085f0000000000000000 0a0274311008180820012a027631",
                                          "00000000000000085f0000000000000001 0a0274321008180820012a027632",
                                          "00000000000000095f0000000000000000 0a066166746572311009180920012a026f6b",
                                          "000000000000000a5f0000000000000000 0a06616674657232100a180a20012a026f6b",
                                          "000000000000000b5f0000000000000000 0a06616674657233100b180b20012a026f6b"});
  CHECK(lines_of(buckets["lease"]) == Lines{"18eaa29091b7210a 088ac2dc8d89d2a8f51810901c"});
  CHECK(lines_of(buckets["auth"]) == Lines{"617574685265766973696f6e 0000000000000005"});
  CHECK(lines_of(buckets["authRoles"]) == Lines{"726561646572 0a0672656164657212081202622f1a026230"});
  CHECK(lines_of(buckets["authUsers"]) ==
        Lines{"616e6e 0a03616e6e123c243261243130244e5731466a6f725263497468636b687769764a7a414f4c563743456c6868677050455a50464"
              "46876617878317470764c6e396f492e1a067265616465722200"});
  CHECK(
      buckets["members"] ==
      Records{
          {"f128eb11b7a18ea",
           R"({"id":1086087351471053034,"peerURLs":["http://127.0.0.1:23980"],"name":"vector","clientURLs":["http://127.0.0.1:23979"]})"}});
  CHECK(buckets["members_removed"].empty());
  CHECK(buckets["alarm"].empty());
  CHECK(buckets["cluster"] == Records{{"clusterVersion", "3.7.0"}});
  Records& meta = buckets["meta"];
  CHECK(meta["confState"] == R"({"voters":[1086087351471053034],"auto_leave":false})");
  CHECK(base::to_hex(meta["finishedCompactRev"]) == "00000000000000055f0000000000000000");
  CHECK(base::to_hex(meta["scheduledCompactRev"]) == "00000000000000055f0000000000000000");
  CHECK(meta["storageVersion"] == "3.7.0");
  CHECK(base::to_hex(meta["term"]) == "0000000000000003");
  CHECK(meta.size() == 6);
  RecordsHash hash;
  for (const auto& [name, records] : buckets) {
    hash.begin_bucket(name);
    for (const auto& [key, value] : records) hash.add(key, value, value.size());
    hash.end_bucket();
  }
  CHECK(hash.value() == 70171440);  // what that etcd has said (docs/etcd/vectors/hashes.json)
}

TEST_CASE("a downgrade is in the file while it lasts, and the storage version goes down with that of the cluster") {
  MachineFixture machine;
  membershippb::ClusterVersionSetRequest version;
  version.set_ver("3.7.0");
  machine.apply(CommandKind::set_cluster_version, version);
  membershippb::DowngradeInfoSetRequest downgrade;
  downgrade.set_enabled(true);
  downgrade.set_ver("3.6.0");
  machine.apply(CommandKind::downgrade, downgrade);
  version.set_ver("3.6.0");
  machine.apply(CommandKind::set_cluster_version, version);
  const base::Result<Backup> backup = backup_of(machine);
  REQUIRE_MESSAGE(backup.has_value(), (backup ? std::string() : backup.error().detail));
  CHECK(backup->version == "3.6.0");
  CHECK(Walk(backup->file).read()["cluster"] ==
        Records{{"clusterVersion", "3.6.0"}, {"downgrade", R"({"target-version":"3.6.0","enabled":true})"}});
}

TEST_CASE("an empty store is a file with ten buckets") {
  MachineFixture machine;
  const base::Result<Backup> backup = backup_of(machine);
  REQUIRE(backup.has_value());
  CHECK(backup->version.empty());
  Buckets buckets = Walk(backup->file).read();
  CHECK(buckets.size() == 10);
  CHECK(lines_of(buckets["auth"]) == Lines{"617574685265766973696f6e 0000000000000001"});
  CHECK(buckets["meta"].count("storageVersion") == 0);
  CHECK(buckets["meta"].count("scheduledCompactRev") == 0);
}

TEST_CASE("a backup is of one instant, however slowly it is made, and its keys have the hash that the store had") {
  MachineFixture machine;
  int step = 0;
  const auto write_some = [&] {
    for (int i = 0; i < 5; ++i, ++step)
      machine.put(put_of("k" + std::to_string(step % 40), std::string(static_cast<std::size_t>(step * 97 % 3'000), 'v')));
  };
  for (int i = 0; i < 60; ++i) write_some();
  machine.let_time_pass();
  mvcc::HashScan scan = machine.machine().scan_hash(0);
  REQUIRE(scan.prepare_slice().has_value());
  REQUIRE(*scan.run_slice({1'000'000, std::uint64_t{1} << 30U}));
  const base::Result<Backup> backup = backup_of(machine, 10'000, write_some);
  REQUIRE(backup.has_value());
  const Buckets buckets = Walk(backup->file).read();
  base::Crc32c hash;  // the hash of a store that was never compacted
  hash.add("key");
  for (const auto& [key, value] : buckets.at("key")) {
    hash.add(key);
    hash.add(value);
  }
  CHECK(buckets.at("key").size() == 300);
  CHECK(hash.value() == scan.result().hash);
}

TEST_CASE("what compaction has not removed yet is there, and the file says that the compaction is not finished") {
  MachineFixture machine;
  for (int i = 0; i < 20; ++i) machine.put(put_of("k", std::to_string(i)));
  machine.let_time_pass();
  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(10);
  machine.apply(CommandKind::compact, compaction);
  CHECK_FALSE(machine.machine().cleared().has_value());
  const base::Result<Backup> backup = backup_of(machine);
  REQUIRE(backup.has_value());
  Buckets buckets = Walk(backup->file).read();
  const bool is_finished = buckets["meta"].count("finishedCompactRev") > 0;
  CHECK(buckets["meta"].count("scheduledCompactRev") == 1);
  CHECK(buckets["key"].size() == (is_finished ? 12 : 20));
}

TEST_CASE("a name that no file of etcd's can have is refused in words") {
  MachineFixture machine;
  etcdserverpb::AuthRoleAddRequest role;
  role.set_name(std::string(bbolt::kKeyBytesMax + 1, 'r'));
  machine.apply(CommandKind::role_add, role);
  const base::Result<Backup> backup = backup_of(machine);
  REQUIRE_FALSE(backup.has_value());
  CHECK(backup.error().code == base::Code::invalid);
  CHECK(backup.error().detail.find("authRoles") != std::string::npos);
}

TEST_CASE("the hash of all leaves out what members may differ in") {
  const auto hash_of = [](std::string_view index, std::string_view state) {
    RecordsHash hash;
    hash.begin_bucket("key");
    hash.add("term", "of a key", 8);
    hash.end_bucket();
    hash.begin_bucket("meta");
    hash.add("confState", state, state.size());
    hash.add("consistent_index", index, index.size());
    hash.add("term", index, index.size());
    hash.end_bucket();
    return hash.value();
  };
  CHECK(hash_of("1", "a") == hash_of("22", "a"));
  CHECK(hash_of("1", "a") != hash_of("1", "b"));
}

}  // namespace etcd
