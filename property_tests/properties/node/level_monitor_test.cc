#include "core/node/cluster/level_monitor.h"

#include <doctest/doctest.h>

#include <string>

#include "core/api/auth.pb.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/node/level_list.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::TestCluster;

constexpr std::string_view kAlarmPath = "/etcdserverpb.Maintenance/Alarm";

// Makes a call that needs level 2. Returns `ok`, or the error's text.
std::string try_new_call(TestCluster& cluster, std::size_t member) {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  request.set_memberid(1);
  request.set_alarm(etcdserverpb::NOSPACE);
  const auto answer = cluster.call<etcdserverpb::AlarmResponse>(member, kAlarmPath, request);
  return answer.ok() ? "ok" : answer.status.message;
}

// Stops the member gracefully, and restarts it as a version that supports `level`.
void run_version(TestCluster& cluster, std::size_t member, node::Level level) {
  cluster[member].stop();
  REQUIRE(cluster.sim.run_until([&] { return cluster[member].stopped; }, 30s));
  cluster[member].server.reset();
  cluster[member].config.understood_level = level;
  cluster[member].start();
  REQUIRE(cluster.sim.run_until([&] { return cluster[member].ready; }, 30s));
}

TEST_CASE("members of the first version are upgraded one by one, and one goes back, before anything new is written") {
  TestCluster cluster(3);
  for (const std::size_t member : {0U, 1U, 2U}) cluster[member].config.understood_level = node::Level::first;
  cluster.start();
  const auto check_mixed = [&](const std::string& key) {
    CHECK(cluster.put(0, key, "x").ok());
    cluster.sim.run_for(10s);  // more than two polling rounds
    for (const std::size_t member : {0U, 1U, 2U}) {
      if (cluster[member].config.understood_level == node::Level::first) continue;
      CHECK_EQ(try_new_call(cluster, member), "etcdserver: not capable");
      // Requests that need no new command work immediately.
      CHECK(cluster.call<etcdserverpb::AlarmResponse>(member, kAlarmPath, etcdserverpb::AlarmRequest()).ok());
    }
  };
  check_mixed("a");
  run_version(cluster, 0, node::kNewestLevel);
  check_mixed("b");
  run_version(cluster, 1, node::kNewestLevel);
  check_mixed("c");
  run_version(cluster, 0, node::Level::first);
  check_mixed("d");
  run_version(cluster, 0, node::kNewestLevel);
  check_mixed("e");

  run_version(cluster, 2, node::kNewestLevel);
  cluster.sim.run_for(10s);
  for (const std::size_t member : {0U, 1U, 2U}) {
    CHECK_EQ(cluster.get(member, "e"), "x");
    CHECK_EQ(try_new_call(cluster, member), "ok");
    CHECK_EQ(cluster.put(member, "f", "x").status.message, "etcdserver: mvcc: database space exceeded");
    CHECK(!cluster[member].failure);
  }
}

TEST_CASE("no user is added while a member would not understand it") {
  TestCluster cluster(3);
  cluster[2].config.understood_level = node::Level::secure_members;
  cluster.start();
  cluster.sim.run_for(10s);
  etcdserverpb::AuthUserAddRequest request;
  request.set_name("root");
  const auto add = [&] { return cluster.call<etcdserverpb::AuthUserAddResponse>(0, "/etcdserverpb.Auth/UserAdd", request).status.message; };
  CHECK_EQ(add(), "etcdserver: not capable");
  run_version(cluster, 2, node::kNewestLevel);
  cluster.sim.run_for(10s);
  CHECK_EQ(add(), "");
}

TEST_CASE("a member that is down keeps the level where it is") {
  TestCluster cluster(3);
  cluster[2].config.understood_level = node::Level::first;
  cluster.start();
  cluster[2].crash(io::sim::CrashKind::process_kill);
  cluster.sim.run_for(20s);
  CHECK_EQ(try_new_call(cluster, 0), "etcdserver: not capable");
  cluster[2].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[2].ready; }, 30s));
  CHECK(cluster.put(2, "a", "x").ok());
  CHECK(!cluster[2].failure);
}

TEST_CASE("a version that does not know a command stops, and names the version to use") {
  TestCluster cluster(1);
  cluster.start();
  cluster.sim.run_for(5s);
  CHECK_EQ(try_new_call(cluster, 0), "ok");
  cluster[0].crash(io::sim::CrashKind::power_loss);
  cluster[0].config.understood_level = node::Level::first;
  cluster[0].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[0].failure.has_value(); }, 30s));
  CHECK(cluster[0].failure->detail.find("use the version that wrote it") != std::string::npos);
}

}  // namespace
}  // namespace etcd
