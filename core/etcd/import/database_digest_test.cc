#include "core/etcd/import/database_digest.h"

#include <doctest/doctest.h>

#include <array>
#include <string>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/import/source_choice.h"
#include "core/etcd/import/test_files.h"
#include "core/etcd/restore/rows.h"
#include "core/etcd/restore/test_backup.h"

namespace etcd {
namespace {

// Its database has applied two puts at index 10, and its log ends at index 12.
struct ComparedMember {
  ComparedMember() {
    database.put("a", "1").put("a", "2");
    directory.applied = base::LogIndex(10);
    directory.log.committed = base::LogIndex(12);
    directory.log.last = testing::entry_id(1, 12);
  }
  void add_entry(std::uint32_t field, const google::protobuf::MessageLite& request) {
    directory.log.entries.push_back({testing::entry_id(1, 11), false, testing::etcd_request(field, request)});
  }
  void add_user(const std::string& name, const std::string& password) {
    authpb::User user;
    user.set_name(name);
    user.set_password(password);
    database.file["authUsers"][name] = user.SerializeAsString();
  }
  DatabaseDigest digest() {
    bbolt::MemorySource source(database.file.bytes());
    const BackupFile file = *BackupFile::open(source);
    const node::BackupRows rows = [&file](node::RowConsumer& consumer) {
      REQUIRE(visit_rows(file, 0, consumer));
      return base::Status();
    };
    return *DatabaseDigest::read(rows, file.compacted(), directory, nullptr);
  }
  ImportReport report_for(ComparedMember& other) {
    const DatabaseReport position = other.digest().report({});
    return own_report(directory.log, digest().report(std::array{&position}), std::nullopt);
  }

  testing::TestBackup database;
  EtcdDirectory directory;
};

TEST_CASE("two databases differ only if no log explains both") {
  ComparedMember one;
  ComparedMember other;
  const auto advance_other = [&other] { other.directory.applied = base::LogIndex(12); };
  std::string expected;
  SUBCASE("one lags") {
    one.add_entry(4, etcdserverpb::PutRequest());
    other.database.put("b", "1");
    advance_other();
  }
  SUBCASE("one has compacted") { other.database.compact(3).file["key"].erase(testing::revision_key(2)); }
  SUBCASE("one has compacted beyond the other's revision") {
    one.directory.log.committed = one.directory.applied;
    other.database.put("a", "3").compact(4);
    advance_other();
  }
  SUBCASE("a superseded value has changed") {
    other.database = testing::TestBackup().put("a", "x").put("a", "2");
    expected = "keys";
  }
  SUBCASE("a compacted key has changed") {
    one.database.put("b", "1").compact(4);
    other.database = testing::TestBackup().put("a", "1").put("a", "x").put("b", "1");
    expected = "keys";
  }
  SUBCASE("the one behind has lost its last write") {
    other.database.put("b", "1");
    advance_other();
    expected = "revisions";
  }
  SUBCASE("the one ahead has lost its last write") {
    one.add_entry(4, etcdserverpb::PutRequest());
    advance_other();
    expected = "revisions";
  }
  SUBCASE("an alarm may have rejected that write") {
    one.add_entry(4, etcdserverpb::PutRequest());
    one.database.alarm(etcdserverpb::NOSPACE, 1);
    advance_other();
  }
  SUBCASE("a lease is missing") {
    other.database.lease(5, 60);
    expected = "leases";
  }
  SUBCASE("a lease is still in the log") {
    other.database.lease(5, 60);
    one.add_entry(8, etcdserverpb::LeaseGrantRequest());
  }
  SUBCASE("a user is missing") {
    other.add_user("alice", "hash");
    expected = "users or roles";
  }
  SUBCASE("each member has salted a password") {
    one.add_user("alice", "hash 1");
    other.add_user("alice", "hash 2");
  }
  for (const bool is_swapped : {false, true}) {
    const ImportReport first = one.report_for(other);
    const ImportReport second = other.report_for(one);
    const DatabaseComparison comparison = is_swapped ? compare_databases(second, first) : compare_databases(first, second);
    CHECK(comparison.is_complete);
    CHECK_EQ(std::string(comparison.difference), expected);
  }
}

}  // namespace
}  // namespace etcd
