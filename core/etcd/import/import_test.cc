// One member that starts on etcd's directory. The scenario `import` of the simulator covers clusters.
#include "core/etcd/import/import.h"

#include <doctest/doctest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/base/bytes.h"
#include "core/etcd/import/conversion.h"
#include "core/etcd/import/directory_switch.h"
#include "core/etcd/import/test_files.h"
#include "core/etcd/restore/test_backup.h"
#include "core/etcd/testing/test_cluster.h"
#include "io/forwarding_disk.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::entry_id;

std::string put_entry(const std::string& key, const std::string& user = "") {
  etcdserverpb::PutRequest request;
  request.set_key(key);
  request.set_value("wal");
  return testing::etcd_request(4, request, user, 1);
}

std::string leased_txn_entry(const std::string& user) {
  etcdserverpb::TxnRequest request;
  request.add_success()->mutable_request_put()->set_lease(5);
  return testing::etcd_request(6, request, user, 1);
}

std::string corrupt_alarm_entry(etcdserverpb::AlarmRequest::AlarmAction action) {
  etcdserverpb::AlarmRequest request;
  request.set_action(action);
  request.set_alarm(etcdserverpb::CORRUPT);
  return testing::etcd_request(10, request);
}

// Crashes its machine just before its nth change or sync of a directory.
class CrashingDisk final : public io::ForwardingDisk {
 public:
  CrashingDisk(io::sim::Node& node, int calls) : ForwardingDisk(node.world().disk), node_(node), calls_left_(calls) {}
  base::Status create_directory(std::string_view path) override { return count().create_directory(path); }
  base::Status rename(std::string_view from, std::string_view to) override { return count().rename(from, to); }
  base::Status remove(std::string_view path) override { return count().remove(path); }
  base::Status sync_directory(std::string_view path) override { return count().sync_directory(path); }

 private:
  io::Disk& count() {
    if (calls_left_-- == 0) node_.crash(io::sim::CrashKind::power_loss);
    return node_.world().disk;
  }
  io::sim::Node& node_;
  int calls_left_;
};

// The database has the key `a`, and only the WAL has `b`.
struct ImportFixture : node::RestoreTimeouts, io::Completion {
  explicit ImportFixture(std::uint64_t seed = 1) : cluster(1, seed) {
    database.put("a", "database").file["meta"]["consistent_index"] = testing::big_endian(2);
    wal.entry({entry_id(1, 1), true, testing::member_change(0, 8, testing::member_json("http://m1:2380"))});
    wal.entry({entry_id(2, 2), false, put_entry("a")}).state(2, 2).entry({entry_id(2, 3), false, put_entry("b")});
    cluster[0].config.tuning.log_segment_bytes = 64U << 10U;
  }
  ImportFixture(const ImportFixture&) = delete;
  ImportFixture& operator=(const ImportFixture&) = delete;
  virtual ~ImportFixture() = default;

  io::sim::Node& node() { return cluster[0].node; }
  void write_files() {
    std::vector<io::sim::StoredFile> files = {{"member", {}}, {"member/snap", {}}, {"member/wal", {}}};
    more_files["member/snap/db"] = database.file.bytes();
    more_files["member/wal/" + wal.files[0].name] = wal.files[0].bytes;
    for (const auto& [path, bytes] : more_files) {
      files.push_back({path, io::sim::FileImage()});
      files.back().bytes->write(0, base::as_bytes(bytes));
    }
    node().fill_disk(files);
  }
  std::vector<std::string> paths() {
    std::vector<std::string> all;
    for (const io::sim::FileStanding& file : node().files()) {
      if (file.is_there) all.push_back(file.path);
    }
    return all;
  }
  bool has(const std::string& path) { return *node().world().disk.exists(path); }

  base::Status import() {
    result.reset();
    Import import(node().world(), {node().world().disk, node().world().disk}, cluster[0].config, *this, *this);
    import.start();
    REQUIRE(cluster.sim.run_until([&] { return result.has_value(); }, 30s));
    return *result;
  }
  void check_served() {
    cluster.start();
    CHECK_EQ(cluster.get(0, "a"), "database");
    CHECK_EQ(cluster.get(0, "b"), "wal");
    CHECK_EQ(cluster.status(0).header().revision(), 3);
    CHECK_EQ(cluster.id(0), 8);
  }
  bool is_over() override { return false; }
  void complete(base::Status status) override { result = std::move(status); }

  testing::TestCluster cluster;
  testing::TestBackup database;
  testing::TestWal wal{{base::ClusterId(7), base::MemberId(8)}};
  std::map<std::string, std::string> more_files;
  std::optional<base::Status> result;
};

TEST_CASE_FIXTURE(ImportFixture, "a refused import says why, and changes nothing") {
  std::string expected;
  SUBCASE("uncommitted member change") {
    wal.entry({entry_id(2, 4), true, testing::member_change(0, 9, testing::member_json("http://m2:2380"))});
    expected = "during a membership change";
  }
  SUBCASE("removed member") {
    wal.entry({entry_id(2, 4), true, testing::member_change(1, 8)}).state(2, 4);
    expected = "was removed";
  }
  SUBCASE("lost entries") {
    wal.state(2, 4);
    expected = "ends at index 3, but index 4 was committed";
  }
  SUBCASE("database behind the snapshot") {
    wal.snapshot(entry_id(2, 3)).state(2, 3);
    more_files["member/snap/" + testing::numbered_name(2, 3) + ".snap"] = testing::snapshot_file(entry_id(2, 3), {});
    expected = "has applied index 2, but the Raft snapshot is at index 3";
  }
  SUBCASE("unknown operation") {
    wal.entry({entry_id(2, 4), false, testing::etcd_request(77, etcdserverpb::PutRequest())});
    expected = "entry 4 is only in etcd's WAL, and has an operation that this version does not know";
  }
  SUBCASE("a permission check that older releases lack") {
    database.file["auth"]["authEnabled"] = "\1";
    database.file["cluster"]["clusterVersion"] = "3.5.0";
    wal.entry({entry_id(2, 4), false, leased_txn_entry("root")}).entry({entry_id(2, 5), false, leased_txn_entry("alice")});
    expected = "entry 5 is only in etcd's WAL, and needs a permission check";
  }
  SUBCASE("newer etcd") {
    database.file["meta"]["storageVersion"] = "3.8.0";
    expected = "has storage version 3.8.0";
  }
  SUBCASE("corrupt member") {
    database.alarm(etcdserverpb::CORRUPT, 8);
    expected = "CORRUPT alarm";
  }
  SUBCASE("alarm of etcd 3.4 and 3.5") {
    database.alarm(etcdserverpb::CORRUPT, 0);
    expected = "CORRUPT alarm for an unnamed member";
  }
  SUBCASE("alarm that is only in the WAL") {
    wal.entry({entry_id(2, 4), false, corrupt_alarm_entry(etcdserverpb::AlarmRequest::ACTIVATE)});
    expected = "CORRUPT alarm for an unnamed member";
  }
  SUBCASE("unreadable record") {
    database.file["key"][testing::revision_key(2)] = "garbage";
    expected = "member/snap/db: the record of revision 2/0 cannot be read";
  }
  SUBCASE("our files beside etcd's") {
    more_files["store-1"] = "x";
    expected = "lie beside it (store-1)";
  }
  SUBCASE("no space") {
    node().disk_faults().capacity_bytes = 1U << 20U;
    expected = "the disk has only 1 MiB free";
  }
  write_files();
  const std::vector<std::string> before = paths();
  const base::Status imported = import();
  REQUIRE_FALSE(imported);
  CHECK_MESSAGE(imported.error().detail.find(expected) != std::string::npos, imported.error().detail);
  CHECK(paths() == before);
  CHECK_FALSE(has("unfinished-import"));
}

TEST_CASE_FIXTURE(ImportFixture, "--force-new-cluster imports one member without the others") {
  wal.entry({entry_id(2, 4), true, testing::member_change(0, 9, testing::member_json("http://m2:2380"))}).state(2, 4);
  cluster[0].config.force_new_cluster = true;
  write_files();
  REQUIRE(import());
  check_served();
}

TEST_CASE_FIXTURE(ImportFixture, "an alarm that the WAL disarms does not stop the import") {
  database.alarm(etcdserverpb::CORRUPT, 0);
  wal.entry({entry_id(2, 4), false, corrupt_alarm_entry(etcdserverpb::AlarmRequest::DEACTIVATE)});
  write_files();
  CHECK(import());
}

TEST_CASE_FIXTURE(ImportFixture, "a snapshot file that the WAL does not confirm is ignored") {
  more_files["member/snap/" + testing::numbered_name(2, 9) + ".snap"] = testing::snapshot_file(entry_id(2, 9), {});
  more_files["member/snap/" + testing::numbered_name(2, 10) + ".snap"] = "torn";
  write_files();
  REQUIRE(import());
  check_served();
}

// Method: a power loss before each change of a name, first in the import and then in the undo of the next start.
TEST_CASE("an import that loses power at any step is repeated, and etcd never finds the directory empty") {
  bool is_committed = false;
  for (int step = 0; !is_committed; ++step) {
    for (std::uint64_t seed = 0; seed < 4; ++seed) {
      CAPTURE(step);
      ImportFixture test(static_cast<std::uint64_t>(step) * 4 + seed);
      const ServerConfig& config = test.cluster[0].config;
      const auto restart = [&test] {
        if (test.node().is_up()) test.node().crash(io::sim::CrashKind::power_loss);
        test.node().restart();
        REQUIRE((test.has("member") || test.has("proxy")));
      };
      test.write_files();
      {
        CrashingDisk disk(test.node(), step);
        io::Random& random = test.node().world().random;
        const EtcdDirectory directory = *read_for_import({disk, disk}, config);
        const DatabaseDigest digest = *read_digest(disk, directory, nullptr);
        const auto prepare = [&] { return convert_source(disk, random, directory, digest, config, base::Term(2), test); };
        is_committed = switch_directory({disk, disk}, random, config, {base::MemberId(8), directory.log.last}, prepare).has_value();
      }
      restart();
      {
        CrashingDisk disk(test.node(), static_cast<int>(test.cluster.sim.decisions().below("undo-step", {}, 20)));
        static_cast<void>(undo_unfinished_import({disk, disk}, config).has_value());
      }
      restart();
      if (!test.has("before-import")) REQUIRE(test.import());
      CHECK(test.has("before-import/member/snap/db"));
      CHECK_FALSE(test.has("proxy"));
      test.check_served();
    }
  }
}

}  // namespace
}  // namespace etcd
