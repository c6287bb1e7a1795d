// Users, roles and permissions: behaviour reference §6.
#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/etcd/testing/test_auth.h"
#include "core/etcd/testing/test_cluster.h"

namespace etcd {

using authpb::Permission;
using testing::said;
using testing::TestAuth;
using namespace std::chrono_literals;

namespace {

const std::string kDenied = "etcdserver: permission denied";
const std::string kAnonymous = "etcdserver: user name is empty";
const std::string kBadToken = "etcdserver: invalid auth token";

}  // namespace

TEST_CASE("while authentication is off every request is allowed, and no token is issued") {
  TestAuth test;
  test.server.start();
  CHECK_EQ(said(test.authenticate("root", "root")), "etcdserver: authentication is not enabled");
  CHECK_EQ(test.put("garbage", "k"), "OK");
  const auto status = test.call<etcdserverpb::AuthStatusResponse>({}, "/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest());
  CHECK_FALSE(status.body.enabled());
  CHECK_EQ(status.body.authrevision(), 1);
  CHECK_EQ(status.body.header().revision(), 2);
  CHECK_NE(status.body.header().member_id(), 0);
}

TEST_CASE("authentication can be enabled once the root user has the root role") {
  TestAuth test;
  test.server.start();
  const etcdserverpb::AuthEnableRequest enable;
  CHECK_EQ(test.change({}, "AuthEnable", enable), "etcdserver: root user does not exist");
  CHECK_EQ(test.add_user({}, "root"), "OK");
  CHECK_EQ(test.change({}, "AuthEnable", enable), "etcdserver: root user does not have root role");
  CHECK_EQ(test.grant_role({}, "root", "root"), "OK");
  CHECK_EQ(test.change({}, "AuthEnable", enable), "OK");
  CHECK_EQ(test.change({}, "AuthEnable", enable), kAnonymous);
  const std::string root = test.log_in("root");
  CHECK_EQ(root.find('.'), 16);
  CHECK_EQ(test.change(root, "AuthEnable", enable), "OK");
  const auto status = test.call<etcdserverpb::AuthStatusResponse>({}, "/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest());
  CHECK(status.body.enabled());
  CHECK_EQ(status.body.authrevision(), 3);
  CHECK_EQ(test.change(root, "AuthDisable", etcdserverpb::AuthDisableRequest()), "OK");
  CHECK_EQ(test.put({}, "k"), "OK");
}

TEST_CASE("wrong passwords and unknown tokens are rejected") {
  TestAuth test;
  test.server.start();
  const std::string root = test.enable();
  CHECK_EQ(said(test.authenticate("root", "wrong")), "etcdserver: authentication failed, invalid user ID or password");
  CHECK_EQ(said(test.authenticate("nobody", "root")), "etcdserver: authentication failed, invalid user ID or password");
  CHECK_EQ(test.put(root, "k"), "OK");
  CHECK_EQ(test.put("Bearer " + root, "k"), "OK");
  CHECK_EQ(test.put({}, "k"), kAnonymous);
  CHECK_EQ(test.get({}, "k"), kAnonymous);
  for (const std::string token : {"garbage", "abcdefghijklmnop.5", "a.b.c", "a.99999999999999999999", ".", "abcdefghijklmnop.123456789"}) {
    CAPTURE(token);
    CHECK_EQ(test.put(token, "k"), kBadToken);
    CHECK_EQ(test.get(token, "k"), kBadToken);
  }
}

TEST_CASE("a password that is too long is rejected before the permission check") {
  TestAuth test;
  test.server.start();
  test.enable();
  CHECK_EQ(test.add_user({}, std::string(73, 'x')), "bcrypt: password length exceeds 72 bytes");
  CHECK_EQ(test.add_user({}, std::string(72, 'x')), kAnonymous);
}

TEST_CASE("a user without a password authenticates by certificate only") {
  TestAuth test;
  test.server.start();
  etcdserverpb::AuthUserAddRequest request;
  request.set_name("machine");
  request.mutable_options()->set_no_password(true);
  CHECK_EQ(test.change({}, "UserAdd", request), "OK");
  test.enable();
  CHECK_EQ(said(test.authenticate("machine", "")), "auth: authentication failed, password was given for no password user");
}

TEST_CASE("a token ends when it expires, the password changes, the user is deleted, or the member restarts") {
  TestAuth test;
  test.server.config.auth.token_ttl = 10s;
  test.server.start();
  test.add_user_who_may(Permission::READWRITE, "ann", "a");
  const std::string root = test.enable();
  std::string ann = test.log_in("ann");
  test.server.sim.run_for(6s);
  CHECK_EQ(test.put(ann, "a"), "OK");
  CHECK_EQ(test.put(root, "a"), "OK");
  test.server.sim.run_for(6s);
  CHECK_EQ(test.put(ann, "a"), "OK");  // each use prolongs it
  test.server.sim.run_for(11s);
  CHECK_EQ(test.put(ann, "a"), kBadToken);

  const std::string new_root = test.log_in("root");
  ann = test.log_in("ann");
  etcdserverpb::AuthUserChangePasswordRequest password;
  password.set_name("ann");
  password.set_password("other");
  CHECK_EQ(test.change(new_root, "UserChangePassword", password), "OK");
  CHECK_EQ(test.put(ann, "a"), kBadToken);
  CHECK_FALSE(test.authenticate("ann", "ann").ok());
  ann = test.authenticate("ann", "other").body.token();
  CHECK_EQ(test.put(ann, "a"), "OK");
  etcdserverpb::AuthUserDeleteRequest user;
  user.set_name("ann");
  CHECK_EQ(test.change(new_root, "UserDelete", user), "OK");
  CHECK_EQ(test.put(ann, "a"), kBadToken);

  test.server.crash(io::sim::CrashKind::power_loss);
  test.server.member.restart();
  test.server.start();
  CHECK_EQ(test.put({}, "a"), kAnonymous);
  CHECK_EQ(test.put(test.log_in("root"), "a"), "OK");
}

TEST_CASE("reads and writes need permission, also in nested transactions") {
  TestAuth test;
  test.server.start();
  test.add_user_who_may(Permission::READ, "reader", "a", "c");
  test.add_user_who_may(Permission::WRITE, "writer", "a", "c");
  test.add_user_who_may(Permission::READWRITE, "both", "a", "b");
  REQUIRE_EQ(test.permit({}, "both", Permission::READWRITE, "b", "c"), "OK");
  const std::string root = test.enable();
  const std::string reader = test.log_in("reader");
  const std::string writer = test.log_in("writer");
  const std::string both = test.log_in("both");
  CHECK_EQ(test.get(reader, "a"), "OK");
  CHECK_EQ(test.get(reader, "a", "c"), "OK");
  CHECK_EQ(test.get(reader, "a", "d"), kDenied);
  CHECK_EQ(test.get(reader, "a", std::string(1, '\0')), kDenied);
  CHECK_EQ(test.put(reader, "a"), kDenied);
  CHECK_EQ(test.put(writer, "a"), "OK");
  CHECK_EQ(test.put(writer, "a", true), kDenied);  // prev_kv needs read permission
  CHECK_EQ(test.get(writer, "a"), kDenied);
  CHECK_EQ(test.get(both, "a", "c"), "OK");  // adjacent ranges are merged
  CHECK_EQ(test.put(root, "zzz"), "OK");

  etcdserverpb::TxnRequest inner;
  inner.add_failure()->mutable_request_delete_range()->set_key("zzz");
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_put()->set_key("a");
  *txn.add_success()->mutable_request_txn() = inner;
  CHECK_EQ(said(test.call<etcdserverpb::TxnResponse>(writer, "/etcdserverpb.KV/Txn", txn)), kDenied);
  txn.mutable_success()->RemoveLast();
  CHECK_EQ(said(test.call<etcdserverpb::TxnResponse>(writer, "/etcdserverpb.KV/Txn", txn)), "OK");
  txn.mutable_success(0)->mutable_request_put()->set_prev_kv(true);
  CHECK_EQ(said(test.call<etcdserverpb::TxnResponse>(writer, "/etcdserverpb.KV/Txn", txn)), kDenied);
  etcdserverpb::TxnRequest reads;
  reads.add_compare()->set_key("zzz");
  reads.add_success()->mutable_request_range()->set_key("a");
  CHECK_EQ(said(test.call<etcdserverpb::TxnResponse>(reader, "/etcdserverpb.KV/Txn", reads)), kDenied);
  reads.mutable_compare(0)->set_key("b");
  CHECK_EQ(said(test.call<etcdserverpb::TxnResponse>(reader, "/etcdserverpb.KV/Txn", reads)), "OK");
}

TEST_CASE("a put with a lease needs write permission for all keys attached to it") {
  TestAuth test;
  test.server.start();
  test.add_user_who_may(Permission::READWRITE, "ann", "a");
  const std::string root = test.enable();
  const std::string ann = test.log_in("ann");
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(100);
  grant.set_id(7);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseGrantResponse>({}, "/etcdserverpb.Lease/LeaseGrant", grant)), kAnonymous);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseGrantResponse>(ann, "/etcdserverpb.Lease/LeaseGrant", grant)), "OK");
  CHECK_EQ(test.put(ann, "a", false, 7), "OK");
  CHECK_EQ(test.put(root, "b", false, 7), "OK");
  CHECK_EQ(test.put(ann, "a", false, 7), kDenied);
  etcdserverpb::LeaseTimeToLiveRequest ttl;
  ttl.set_id(7);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseTimeToLiveResponse>(ann, "/etcdserverpb.Lease/LeaseTimeToLive", ttl)), "OK");
  ttl.set_keys(true);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseTimeToLiveResponse>(ann, "/etcdserverpb.Lease/LeaseTimeToLive", ttl)), kDenied);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseLeasesResponse>(ann, "/etcdserverpb.Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest())),
           kDenied);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseLeasesResponse>(root, "/etcdserverpb.Lease/LeaseLeases", etcdserverpb::LeaseLeasesRequest())),
           "OK");
  etcdserverpb::LeaseRevokeRequest revoke;
  revoke.set_id(7);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseRevokeResponse>(ann, "/etcdserverpb.Lease/LeaseRevoke", revoke)), kDenied);
  CHECK_EQ(said(test.call<etcdserverpb::LeaseRevokeResponse>(root, "/etcdserverpb.Lease/LeaseRevoke", revoke)), "OK");
}

TEST_CASE("a lease expires regardless of which user granted it") {
  TestAuth test;
  test.server.start();
  const std::string root = test.enable();
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(2);
  grant.set_id(7);
  REQUIRE_EQ(said(test.call<etcdserverpb::LeaseGrantResponse>(root, "/etcdserverpb.Lease/LeaseGrant", grant)), "OK");
  REQUIRE_EQ(test.put(root, "b", false, 7), "OK");
  test.server.sim.run_for(10s);
  etcdserverpb::RangeRequest range;
  range.set_key("b");
  CHECK_EQ(test.call<etcdserverpb::RangeResponse>(root, "/etcdserverpb.KV/Range", range).body.kvs_size(), 0);
}

TEST_CASE("cluster operations need root, except for a few that any user may call") {
  TestAuth test;
  test.server.start();
  test.add_user_who_may(Permission::READWRITE, "ann", "a");
  const std::string root = test.enable();
  const std::string ann = test.log_in("ann");
  const std::vector<std::pair<std::string, bool>> calls = {
      {"/etcdserverpb.KV/Compact", false},
      {"/etcdserverpb.Cluster/MemberList", true},
      {"/etcdserverpb.Cluster/MemberRemove", false},
      {"/etcdserverpb.Cluster/MemberUpdate", false},
      {"/etcdserverpb.Cluster/MemberPromote", false},
      {"/etcdserverpb.Maintenance/Status", true},
      {"/etcdserverpb.Maintenance/Alarm", true},
      {"/etcdserverpb.Maintenance/HashKV", false},
      {"/etcdserverpb.Maintenance/MoveLeader", false},
      {"/etcdserverpb.Auth/UserList", false},
      {"/etcdserverpb.Auth/RoleList", false},
  };
  for (const std::pair<std::string, bool>& one : calls) {
    const std::string& path = one.first;
    const bool is_for_users = one.second;
    CAPTURE(path);
    const etcdserverpb::AuthEnableRequest empty;  // an empty message is valid for every method
    CHECK_EQ(said(test.call<etcdserverpb::AuthEnableResponse>({}, path, empty)), kAnonymous);
    CHECK_EQ(said(test.call<etcdserverpb::AuthEnableResponse>("garbage", path, empty)), kBadToken);
    CHECK_EQ(said(test.call<etcdserverpb::AuthEnableResponse>(ann, path, empty)), is_for_users ? "OK" : kDenied);
    CHECK_NE(said(test.call<etcdserverpb::AuthEnableResponse>(root, path, empty)), kDenied);
  }
}

TEST_CASE("deleting a role removes its permissions, and revokes it from all users") {
  TestAuth test;
  test.server.config.tuning.slice_steps_max = 3;  // over several turns
  test.server.start();
  test.add_user_who_may(Permission::READWRITE, "ann", "a");
  REQUIRE_EQ(test.add_user({}, "bob"), "OK");
  REQUIRE_EQ(test.grant_role({}, "bob", "ann"), "OK");
  for (char key = 'b'; key <= 'z'; ++key) REQUIRE_EQ(test.permit({}, "ann", Permission::READ, std::string(1, key)), "OK");
  const std::string root = test.enable();
  const std::string bob = test.log_in("bob");
  CHECK_EQ(test.get(bob, "z"), "OK");
  etcdserverpb::AuthRoleDeleteRequest role;
  role.set_role("ann");
  CHECK_EQ(test.change(bob, "RoleDelete", role), kDenied);
  CHECK_EQ(test.change(root, "RoleDelete", role), "OK");
  CHECK_EQ(test.change(root, "RoleDelete", role), "etcdserver: role name not found");
  CHECK_EQ(test.get(bob, "z"), kDenied);
  test.server.crash(io::sim::CrashKind::process_kill);
  test.server.member.restart();
  test.server.start();
  etcdserverpb::AuthUserGetRequest user;
  user.set_name("bob");
  const auto left = test.call<etcdserverpb::AuthUserGetResponse>(test.log_in("root"), "/etcdserverpb.Auth/UserGet", user);
  REQUIRE(left.ok());
  CHECK_EQ(left.body.roles_size(), 0);
}

TEST_CASE("an invalid membership change is rejected before the permission check") {
  TestAuth test;
  test.server.start();
  test.enable();
  etcdserverpb::MemberAddRequest request;
  const auto add = [&] { return said(test.call<etcdserverpb::MemberAddResponse>({}, "/etcdserverpb.Cluster/MemberAdd", request)); };
  CHECK_EQ(add(), "etcdserver: given member URLs are invalid");
  request.add_peerurls("http://m2:2380");
  CHECK_EQ(add(), kAnonymous);
}

TEST_CASE("a user may read its own record and its roles") {
  TestAuth test;
  test.server.start();
  test.add_user_who_may(Permission::READWRITE, "ann", "a", "c");
  test.add_user_who_may(Permission::READ, "bob", "b");
  test.enable();
  const std::string ann = test.log_in("ann");
  etcdserverpb::AuthUserGetRequest user;
  user.set_name("ann");
  const auto self = test.call<etcdserverpb::AuthUserGetResponse>(ann, "/etcdserverpb.Auth/UserGet", user);
  REQUIRE(self.ok());
  CHECK_EQ(self.body.roles(0), "ann");
  user.set_name("bob");
  CHECK_EQ(said(test.call<etcdserverpb::AuthUserGetResponse>(ann, "/etcdserverpb.Auth/UserGet", user)), kDenied);
  etcdserverpb::AuthRoleGetRequest role;
  role.set_role("ann");
  const auto own = test.call<etcdserverpb::AuthRoleGetResponse>(ann, "/etcdserverpb.Auth/RoleGet", role);
  REQUIRE(own.ok());
  CHECK_EQ(own.body.perm(0).range_end(), "c");
  role.set_role("bob");
  CHECK_EQ(said(test.call<etcdserverpb::AuthRoleGetResponse>(ann, "/etcdserverpb.Auth/RoleGet", role)), kDenied);
}

TEST_CASE("a member waits for a token whose login it has not applied yet") {
  testing::TestCluster cluster(3);
  for (std::size_t i = 0; i < 3; ++i) cluster[i].config.auth.bcrypt_cost = 4;
  cluster.start();
  cluster.sim.run_for(5s);  // until the feature level allows users
  const auto change = [&](const std::string& method, const auto& request) {
    return said(cluster.call<etcdserverpb::AuthEnableResponse>(0, "/etcdserverpb.Auth/" + method, request));
  };
  etcdserverpb::AuthUserAddRequest user;
  user.set_name("root");
  user.set_password("root");
  REQUIRE_EQ(change("UserAdd", user), "OK");
  etcdserverpb::AuthUserGrantRoleRequest role;
  role.set_user("root");
  role.set_role("root");
  REQUIRE_EQ(change("UserGrantRole", role), "OK");
  REQUIRE_EQ(change("AuthEnable", etcdserverpb::AuthEnableRequest()), "OK");
  cluster.sim.run_for(1s);
  for (int round = 0; round < 20; ++round) {
    etcdserverpb::AuthenticateRequest login;
    login.set_name("root");
    login.set_password("root");
    const auto token = cluster.call<etcdserverpb::AuthenticateResponse>(0, "/etcdserverpb.Auth/Authenticate", login);
    REQUIRE(token.ok());
    for (std::size_t member = 0; member < 3; ++member) {
      rpc::CallOptions options;
      options.metadata.emplace_back("token", token.body.token());
      etcdserverpb::RangeRequest range;
      range.set_key("k");
      range.set_serializable(true);
      CHECK_EQ(said(cluster.call<etcdserverpb::RangeResponse>(member, "/etcdserverpb.KV/Range", range, options)), "OK");
    }
  }
}

}  // namespace etcd
