// The quota as operators and clients see it. What etcd's own tests require is in behaviour reference §8.1.
#include "core/node/request/quota.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "core/api/auth.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/errors.h"
#include "core/etcd/request/quota_cost.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_server.h"

namespace etcd {

using testing::Answer;
using testing::TestServer;
using namespace std::chrono_literals;

namespace {

constexpr std::int64_t kPage = 4096;

struct QuotaServer {
  explicit QuotaServer(std::int64_t quota) {
    server.config.quota_backend_bytes = quota;
    server.start();
    // The alarm needs a feature level, which the leader raises once it leads.
    REQUIRE(server.sim.run_until([&] { return server.has_logged("raised the feature level"); }, 30s));
  }

  static bool is_refusal(const rpc::Status& status) { return status == to_status(ErrorId::no_space); }

  // Returns how many puts of one key are accepted before one is refused.
  int fill() {
    for (int count = 0; count < 1000; ++count) {
      const auto answer = server.put("2nd", std::string(kPage, 'b'));
      if (answer.ok()) {
        server.sim.run_for(20ms);
        continue;
      }
      CHECK(is_refusal(answer.status));
      return count;
    }
    FAIL("the quota was never met");
    return 0;
  }
  etcdserverpb::StatusResponse status() {
    return server.call<etcdserverpb::StatusResponse>("/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest()).body;
  }
  rpc::Status compact(std::int64_t revision, bool is_physical) {
    etcdserverpb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(is_physical);
    return server.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", request).status;
  }
  // Disarms all alarms, and returns their number.
  int disarm() {
    etcdserverpb::AlarmRequest request;
    const auto list = server.call<etcdserverpb::AlarmResponse>("/etcdserverpb.Maintenance/Alarm", request);
    request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
    for (const etcdserverpb::AlarmMember& alarm : list.body.alarms()) {
      CHECK_EQ(alarm.alarm(), etcdserverpb::NOSPACE);
      CHECK_EQ(alarm.memberid(), list.body.header().member_id());
      request.set_alarm(alarm.alarm());
      request.set_memberid(alarm.memberid());
      CHECK(server.call<etcdserverpb::AlarmResponse>("/etcdserverpb.Maintenance/Alarm", request).ok());
    }
    return list.body.alarms_size();
  }

  TestServer server;
};

}  // namespace

TEST_CASE("a request has the same cost as in etcd") {
  etcdserverpb::PutRequest put;
  put.set_key("key");
  put.set_value("value");
  CHECK_EQ(quota_cost(put), 256 + 8);
  CHECK_EQ(quota_cost(etcdserverpb::LeaseGrantRequest()), 64);
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_delete_range()->set_key("key");
  txn.add_failure()->mutable_request_range()->set_key("key");
  CHECK_EQ(quota_cost(txn), 0);
  *txn.add_success()->mutable_request_put() = put;
  CHECK_EQ(quota_cost(txn), 264);
  etcdserverpb::TxnRequest& nested = *txn.add_failure()->mutable_request_txn();
  *nested.add_success()->mutable_request_put() = put;
  *nested.add_failure()->mutable_request_put() = put;
  CHECK_EQ(quota_cost(txn), 264);
  *nested.add_failure()->mutable_request_put() = put;
  CHECK_EQ(quota_cost(txn), 2 * 264);
}

TEST_CASE("a quota of 13 pages accepts some data, and more after compacting and disarming the alarm") {
  QuotaServer test(13 * kPage);
  CHECK_EQ(test.status().dbsizeinuse(), 20 << 10);
  CHECK(test.server.put("1st", "small").ok());
  CHECK_GT(test.fill(), 0);
  test.server.sim.run_for(1s);  // the quota counts the last puts at once, and the status when they are in the files
  const etcdserverpb::StatusResponse full = test.status();
  CHECK_EQ(full.dbsizequota(), 13 * kPage);
  CHECK_GT(full.dbsizeinuse() + 256 + kPage, 13 * kPage);
  CHECK_GE(full.dbsize(), full.dbsizeinuse());
  REQUIRE_EQ(full.errors_size(), 1);
  CHECK_NE(full.errors(0).find("alarm:NOSPACE"), std::string::npos);

  CHECK(QuotaServer::is_refusal(test.server.put("3rd", "small").status));
  CHECK(test.server.erase("nothing", {}).ok());
  CHECK(test.compact(full.header().revision(), true).code == rpc::StatusCode::ok);
  CHECK(QuotaServer::is_refusal(test.server.put("3rd", "small").status));
  CHECK_EQ(test.disarm(), 1);
  CHECK(test.server.put("4th", "small").ok());
  CHECK_EQ(test.disarm(), 0);
  test.server.stop();
}

TEST_CASE("if the alarm is disarmed while the store is over its quota, the next put raises it again") {
  QuotaServer test(13 * kPage);
  test.fill();
  CHECK_EQ(test.disarm(), 1);
  CHECK(QuotaServer::is_refusal(test.server.put("key", std::string(kPage, 'x')).status));
  CHECK_EQ(test.disarm(), 1);
  CHECK(test.server.erase("key", {}).ok());  // costs nothing, and raises none
  CHECK_EQ(test.disarm(), 0);
  test.server.crash(io::sim::CrashKind::power_loss);
  test.server.member.restart();
  test.server.start();
  test.server.sim.run_for(1s);  // until the replayed entries are written to pages
  CHECK(QuotaServer::is_refusal(test.server.put("key", std::string(kPage, 'x')).status));
  CHECK_EQ(test.disarm(), 1);
  test.server.stop();
}

TEST_CASE("after a compaction without physical, disarming the alarm allows writes immediately") {
  QuotaServer test(100 * kPage);
  test.server.config.compaction_sleep_interval = 1s;
  test.fill();
  CHECK(test.compact(test.status().header().revision(), false).code == rpc::StatusCode::ok);
  CHECK_EQ(test.disarm(), 1);
  CHECK(test.server.put("4th", "small").ok());
  CHECK_EQ(test.disarm(), 0);
  test.server.stop();
}

TEST_CASE("a quota below an empty store refuses the first put, and neither users nor roles") {
  QuotaServer test(5120);
  etcdserverpb::AuthUserAddRequest user;
  user.set_name("ann");
  user.mutable_options()->set_no_password(true);
  CHECK(test.server.call<etcdserverpb::AuthUserAddResponse>("/etcdserverpb.Auth/UserAdd", user).ok());
  etcdserverpb::AuthRoleAddRequest role;
  role.set_name("reader");
  CHECK(test.server.call<etcdserverpb::AuthRoleAddResponse>("/etcdserverpb.Auth/RoleAdd", role).ok());
  CHECK_EQ(test.disarm(), 0);
  CHECK(QuotaServer::is_refusal(test.server.put("key", "value").status));
  CHECK_EQ(test.disarm(), 1);
  CHECK(QuotaServer::is_refusal(
      test.server.call<etcdserverpb::LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", etcdserverpb::LeaseGrantRequest()).status));
  CHECK_EQ(test.disarm(), 1);
  test.server.stop();
}

TEST_CASE("a store that exceeded the default quota before there was one stays writable") {
  QuotaServer test(-1);
  CHECK_EQ(test.status().dbsizequota(), -1);
  for (int i = 0; i < 50; ++i) REQUIRE(test.server.put("key", std::string(kPage, 'x')).ok());
  test.server.sim.run_for(1s);
  test.server.stop();
  test.server.config.tuning.quota_bytes_default = 20 * kPage;

  SUBCASE("when no quota is configured") {
    test.server.config.quota_backend_bytes = 0;
    test.server.start();
    CHECK(test.server.has_logged("the store is already larger than the default quota"));
    CHECK_EQ(test.status().dbsizequota(), -1);
    CHECK(test.server.put("key", "more").ok());
    CHECK_EQ(test.disarm(), 0);
  }
  SUBCASE("unless a quota is configured") {
    test.server.config.quota_backend_bytes = 20 * kPage;
    test.server.start();
    CHECK(QuotaServer::is_refusal(test.server.put("key", "more").status));
    CHECK_EQ(test.disarm(), 1);
  }
  test.server.stop();
}

TEST_CASE("a member that reached the default quota keeps it after a restart") {
  QuotaServer test(0);
  CHECK_EQ(test.status().dbsizequota(), node::kQuotaBytesDefault);
  test.server.stop();
  test.server.config.tuning.quota_bytes_default = 20 * kPage;
  test.server.start();
  test.fill();
  test.server.stop();
  test.server.start();
  CHECK_EQ(test.disarm(), 1);
  CHECK(QuotaServer::is_refusal(test.server.put("key", std::string(kPage, 'x')).status));
  test.server.stop();
}

TEST_CASE("refused writes wait for the alarm together, and no longer than the request timeout") {
  QuotaServer test(5120);
  etcdserverpb::PutRequest request;
  request.set_key("key");
  std::vector<TestServer::Call> calls(2000);
  for (TestServer::Call& call : calls) test.server.channel->unary("/etcdserverpb.KV/Put", request.SerializeAsString(), {}, call);
  REQUIRE(test.server.sim.run_until([&] { return calls.back().status.has_value(); }, 30s));
  for (const TestServer::Call& call : calls) CHECK(QuotaServer::is_refusal(*call.status));
  CHECK_EQ(test.disarm(), 1);
  test.server.stop();
}

TEST_CASE("an alarm that was lost with the leader is proposed again to the next one") {
  testing::TestCluster cluster(3);
  for (const auto& member : cluster.members) member->config.quota_backend_bytes = 5120;
  cluster.start();
  const std::size_t leader = cluster.leader();
  const std::size_t follower = (leader + 1) % 3;
  REQUIRE(cluster.sim.run_until([&] { return cluster[leader].has_logged("raised the feature level"); }, 30s));
  cluster.sim.run_for(1s);

  cluster[leader].crash(io::sim::CrashKind::process_kill);
  CHECK(QuotaServer::is_refusal(cluster.put(follower, "key", "value").status));
  CHECK(cluster[follower].has_logged("the NOSPACE alarm is active"));
}

}  // namespace etcd
