// The oracle of the rows, fed good and bad stores.
#include "sim/etcd/kv/store_oracle.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/auth_record.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/lease_record.pb.h"
#include "core/etcd/command.h"
#include "sim/etcd/model/hash_model.h"
#include "storage/mvcc/compacted_row.h"

namespace sim::etcd {

namespace {

struct StoreOracleFixture {
  // k1 put (2), put (3), deleted (4); k2 put (5)
  StoreOracleFixture() { model.put("k1", "a"), model.put("k1", "b"), model.erase("k1", ""), model.put("k2", "c"); }

  // Every change but those at `missing`.
  StoredRows store(const std::vector<std::int64_t>& missing, std::int64_t compacted) const {
    StoredRows rows;
    std::uint64_t id = 0;
    for (const ModelRow& row : model.rows(-1, model.revision())) {
      ++id;
      if (std::count(missing.begin(), missing.end(), row.main) > 0) continue;
      const std::string record = record_of(row);
      rows.on_row({sqlite::Bucket::key, id, row.main, 2 * row.sub + (row.is_tombstone ? 1 : 0), record});
    }
    if (compacted >= 0) rows.on_row(mvcc::make_compacted_row(mvcc::Revision(static_cast<std::uint64_t>(compacted))).view());
    return rows;
  }
  std::string judge(const std::vector<std::int64_t>& missing, std::int64_t compacted, StoredRows::Removal removal) const {
    return store(missing, compacted).difference(model, {model.revision(), compacted}, removal);
  }
  Model model;
};

}  // namespace

TEST_CASE("compaction leaves what stands and what happened at its revision, and in the end nothing else") {
  using Removal = StoredRows::Removal;
  struct Case { const char* name; std::vector<std::int64_t> missing; std::int64_t compacted; Removal removal; bool is_right; };
  const Case cases[] = {
      {"never compacted", {}, -1, Removal::over, true},
      {"a row is gone", {3}, -1, Removal::over, false},
      {"not removed yet", {}, 4, Removal::under_way, true},
      {"half removed", {2}, 4, Removal::under_way, true},
      {"removed", {2, 3}, 4, Removal::over, true},
      {"half removed, and no more to come", {2}, 4, Removal::over, false},
      {"a delete exactly there is gone", {2, 3, 4}, 4, Removal::under_way, false},
      {"a delete below it may be gone", {2, 3, 4}, 5, Removal::over, true},
      {"and has to be in the end", {2, 3}, 5, Removal::over, false},
      {"what stands is gone", {2, 3, 4, 5}, 5, Removal::under_way, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    const StoreOracleFixture f;
    const std::string wrong = f.judge(c.missing, c.compacted, c.removal);
    CAPTURE(wrong);
    CHECK_EQ(wrong.empty(), c.is_right);
  }
}

TEST_CASE("a store at another compaction, with a row of nobody's, or with other bytes is caught") {
  const StoreOracleFixture f;
  const ModelPosition now = {f.model.revision(), -1};
  CHECK_FALSE(f.store({}, 4).difference(f.model, now, StoredRows::Removal::under_way).empty());
  StoredRows strange = f.store({}, -1);
  strange.on_row({sqlite::Bucket::key, 9, 9, 0, "x"});
  CHECK_FALSE(strange.difference(f.model, now, StoredRows::Removal::under_way).empty());
  StoredRows changed = f.store({5}, -1);
  changed.on_row({sqlite::Bucket::key, 4, 5, 0, "x"});
  CHECK_FALSE(changed.difference(f.model, now, StoredRows::Removal::under_way).empty());
  StoredRows twice = f.store({}, -1);
  twice.on_row({sqlite::Bucket::key, 9, 5, 0, "x"});
  CHECK_FALSE(twice.difference(f.model, now, StoredRows::Removal::under_way).empty());
}

namespace {

// Lease 7 is granted for 60 s (log index 1), 50 remain (2), it is revoked (3) and granted again for 20 (4); lease 8 (5).
LeaseLog two_leases() {
  LeaseLog log;
  Model model;
  base::LogIndex last;
  const auto commit = [&](::etcd::CommandKind kind, const google::protobuf::MessageLite& message) {
    last = last.next();
    const std::string bytes = ::etcd::encode_command(kind, message);
    REQUIRE(log.replay(*::etcd::decode_command(bytes), last, model));
  };
  const auto grant = [&](std::int64_t id, std::int64_t ttl) {
    etcdserverpb::LeaseGrantRequest request;
    request.set_id(id);
    request.set_ttl(ttl);
    commit(::etcd::CommandKind::lease_grant, request);
  };
  grant(7, 60);
  etcdserverpb::LeaseCheckpointRequest checkpoint;
  checkpoint.add_checkpoints()->set_id(7);
  checkpoint.mutable_checkpoints(0)->set_remaining_ttl(50);
  commit(::etcd::CommandKind::lease_checkpoint, checkpoint);
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(7);
  commit(::etcd::CommandKind::lease_revoke, revoke);
  grant(7, 20);
  grant(8, 30);
  return log;
}

}  // namespace

TEST_CASE("the leases of a store are those that stood at its index, with what remained of them") {
  struct Row { std::int64_t id, ttl, remaining; };
  struct Case { const char* name; std::uint64_t applied; std::vector<Row> rows; bool is_right; };
  const Case cases[] = {
      {"nothing yet", 0, {}, true},
      {"granted", 1, {{7, 60, 0}}, true},
      {"with a checkpoint", 2, {{7, 60, 50}}, true},
      {"without its checkpoint", 2, {{7, 60, 0}}, false},
      {"a checkpoint too early", 1, {{7, 60, 50}}, false},
      {"revoked", 3, {}, true},
      {"still there", 3, {{7, 60, 50}}, false},
      {"granted again", 4, {{7, 20, 0}}, true},
      {"as it was in its former life", 4, {{7, 60, 50}}, false},
      {"both", 5, {{7, 20, 0}, {8, 30, 0}}, true},
      {"one is missing", 5, {{8, 30, 0}}, false},
      {"one twice", 5, {{7, 20, 0}, {8, 30, 0}, {8, 30, 0}}, false},
      {"one of nobody's", 5, {{7, 20, 0}, {8, 30, 0}, {9, 30, 0}}, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    StoredRows store;
    std::uint64_t id = 0;
    for (const Row& row : c.rows) {
      leasepb::Lease lease;
      lease.set_id(row.id);
      lease.set_ttl(row.ttl);
      lease.set_remainingttl(row.remaining);
      const std::string record = lease.SerializeAsString();
      store.on_row({sqlite::Bucket::lease, ++id, 0, 0, record});
    }
    const std::string wrong = store.difference(two_leases(), base::LogIndex(c.applied));
    CAPTURE(wrong);
    CHECK_EQ(wrong.empty(), c.is_right);
  }
}

TEST_CASE("a key's row names its lease") {
  Model model;
  REQUIRE(model.grant(7, 60));
  REQUIRE(model.put("k1", "a", 7));
  for (const std::int64_t lease : {7, 0}) {
    ModelKeyValue kv = *model.find("k1", 2);
    kv.lease = lease;
    const std::string record = record_of({2, 0, false, &kv});
    StoredRows store;
    store.on_row({sqlite::Bucket::key, 1, 2, 0, record});
    CHECK_EQ(store.difference(model, {2, -1}, StoredRows::Removal::over).empty(), lease == 7);
  }
}

TEST_CASE("the users, roles and alarms of a store are those of the log") {
  using Record = lockstep::records::AuthRecord;
  UserModel users;  // alice, who may read `a` by her role r
  ModelNo refused;
  const auto change = [&](::etcd::CommandKind kind, const google::protobuf::MessageLite& message) {
    const std::string bytes = message.SerializeAsString();
    REQUIRE((users.change({kind, bytes, {}}, refused) && !refused));
  };
  etcdserverpb::AuthUserAddRequest user;
  user.set_name("alice");
  user.mutable_options()->set_no_password(true);
  change(::etcd::CommandKind::user_add, user);
  etcdserverpb::AuthRoleAddRequest role;
  role.set_name("r");
  change(::etcd::CommandKind::role_add, role);
  etcdserverpb::AuthRoleGrantPermissionRequest permission;
  permission.set_name("r");
  permission.mutable_perm()->set_key("a");
  change(::etcd::CommandKind::role_grant_permission, permission);

  const auto rows = [](std::uint64_t revision, bool has_permission, bool has_alarm) {
    Record settings;
    settings.mutable_settings()->set_revision(revision);
    Record alice;
    alice.mutable_user()->set_name("alice");
    alice.mutable_user()->mutable_options()->set_no_password(true);
    Record granted;
    granted.mutable_permission()->set_role("r");
    granted.mutable_permission()->mutable_permission()->set_key("a");
    Record name;
    name.set_role("r");
    etcdserverpb::AlarmMember alarm;
    alarm.set_alarm(etcdserverpb::NOSPACE);
    alarm.set_memberid(5);
    StoredRows store;
    std::uint64_t id = 0;
    const auto add = [&](sqlite::Bucket bucket, const google::protobuf::MessageLite& record) {
      const std::string bytes = record.SerializeAsString();
      store.on_row({bucket, ++id, 0, 0, bytes});
    };
    for (const Record* const one : {&settings, &alice, &name}) add(sqlite::Bucket::auth, *one);
    if (has_permission) add(sqlite::Bucket::auth, granted);
    if (has_alarm) add(sqlite::Bucket::alarm, alarm);
    return store;
  };
  CHECK_EQ(rows(users.revision(), true, false).difference(users), "");
  CHECK_EQ(rows(users.revision(), false, false).difference(users), "the roles differ from those in the log");
  CHECK_EQ(rows(9, true, false).difference(users), "the auth revision is 9 instead of " + std::to_string(users.revision()));
  CHECK_EQ(rows(1, true, true).difference(ModelAlarms{{etcdserverpb::NOSPACE, 5}}), "");
  CHECK_EQ(rows(1, true, true).difference(ModelAlarms()), "the store holds the alarms {NOSPACE of 5} instead of {}");
}

}  // namespace sim::etcd
