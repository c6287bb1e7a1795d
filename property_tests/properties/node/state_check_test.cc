#include "core/node/maintenance/state_check.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "core/etcd/testing/test_changing.h"
#include "core/etcd/testing/test_forgery.h"
#include "core/node/level_list.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::Changing;
using testing::EntryPassedOver;
using testing::TestCluster;

// Lists each alarm as `memberID alarm`.
std::string alarms_of(TestCluster& cluster, std::size_t member) {
  std::string all;
  const auto answer = cluster.call<etcdserverpb::AlarmResponse>(member, "/etcdserverpb.Maintenance/Alarm", etcdserverpb::AlarmRequest());
  for (const etcdserverpb::AlarmMember& one : answer.body.alarms()) {
    all += (all.empty() ? "" : ", ") + std::to_string(one.memberid()) + " " + etcdserverpb::AlarmType_Name(one.alarm());
  }
  return all;
}

void disarm(TestCluster& cluster, std::size_t at, std::uint64_t member) {
  etcdserverpb::AlarmRequest request;
  request.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
  request.set_memberid(member);
  request.set_alarm(etcdserverpb::CORRUPT);
  REQUIRE(cluster.call<etcdserverpb::AlarmResponse>(at, "/etcdserverpb.Maintenance/Alarm", request).ok());
}

// Crashes the victim before its store has the last put, then makes the store claim to have applied it.
void pass_over_a_put(TestCluster& cluster, std::size_t victim) {
  const std::size_t other = victim == 0 ? 1 : 0;
  REQUIRE(cluster.put(other, "before", "x").ok());
  cluster.sim.run_for(10s);  // all stores have everything
  REQUIRE(cluster.put(other, "passed over", "x").ok());
  cluster.sim.run_for(20ms);
  cluster[victim].crash(io::sim::CrashKind::process_kill);
  cluster[victim].node.restart();
  EntryPassedOver(cluster.sim, cluster[victim].node);
  cluster[victim].start();
  REQUIRE(cluster.sim.run_until([&] { return cluster[victim].ready; }, 30s));
}

TEST_CASE("a follower with a different state gets an alarm, and writes are rejected until an operator repairs it") {
  TestCluster cluster(3);
  cluster.start();
  const std::size_t victim = (cluster.leader() + 1) % 3;
  const std::size_t other = (victim + 1) % 3;
  const std::uint64_t id = cluster.id(victim);
  pass_over_a_put(cluster, victim);
  CHECK_EQ(cluster.get(victim, "passed over", true), "");
  REQUIRE(cluster.sim.run_until(
      [&] { return cluster[other].has_logged("alarm raised") || cluster[(victim + 2) % 3].has_logged("alarm raised"); }, 20s));
  CHECK_EQ(alarms_of(cluster, other), std::to_string(id) + " CORRUPT");
  CHECK_EQ(cluster.put(other, "a", "x").status.message, "etcdserver: corrupt cluster");
  CHECK_EQ(cluster.get(other, "passed over"), "x");
  cluster.sim.run_for(30s);
  CHECK_EQ(alarms_of(cluster, other), std::to_string(id) + " CORRUPT");
  // The alarm returns if it is disarmed without replacing that member's store.
  disarm(cluster, other, id);
  CHECK_EQ(alarms_of(cluster, other), "");
  cluster.sim.run_for(20s);
  CHECK_EQ(alarms_of(cluster, other), std::to_string(id) + " CORRUPT");
}

TEST_CASE("a leader with a different state raises the alarm for itself, and with two members the faulty one is unknown") {
  for (const std::size_t size : {2U, 3U}) {
    CAPTURE(size);
    TestCluster cluster(size);
    cluster.start();
    const std::size_t victim = cluster.leader();
    const std::uint64_t id = cluster.id(victim);
    pass_over_a_put(cluster, victim);
    etcdserverpb::MoveLeaderRequest request;
    request.set_targetid(id);
    const std::size_t leader = cluster.leader();
    if (leader != victim)
      REQUIRE(cluster.call<etcdserverpb::MoveLeaderResponse>(leader, "/etcdserverpb.Maintenance/MoveLeader", request).ok());
    cluster.sim.run_for(40s);
    CHECK_EQ(alarms_of(cluster, 0), std::to_string(size == 2 ? 0 : id) + " CORRUPT");
  }
}

TEST_CASE("no alarm over restarts, members that come, snapshots, and members of an earlier version") {
  Changing cluster(3);
  const node::Level previous{node::to_number(node::kNewestLevel) - 1};
  cluster[2].config.understood_level = previous;
  for (std::size_t member = 0; member < 3; ++member) {
    cluster[member].config.lowest_served_level = std::min(previous, node::kFloorLevel);
    cluster[member].config.tuning.kept_entries_max = 50;  // a member that was down needs a snapshot
    cluster[member].config.tuning.catch_up_entries = 10;
    cluster[member].config.tuning.truncate_step_entries = 1;
  }
  cluster.begin();
  const auto work = [&](int count) {
    for (int i = 0; i < count; ++i) REQUIRE(cluster.put(0, "key" + std::to_string(i % 7), std::to_string(i)).ok());
  };
  work(50);
  cluster[1].crash(io::sim::CrashKind::power_loss);
  work(300);
  cluster.sim.run_for(10s);
  work(100);
  cluster[1].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[1].ready; }, 30s));
  cluster.let_be_healthy();
  work(50);
  cluster.sim.run_for(20s);
  CHECK_EQ(alarms_of(cluster, 0), "");
  cluster[2].crash(io::sim::CrashKind::process_kill);
  cluster[2].config.understood_level = node::kNewestLevel;
  cluster[2].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[2].ready; }, 30s));
  work(50);
  cluster.let_be_healthy();
  cluster.grow(0, "m4");
  cluster.sim.run_for(20s);
  work(50);
  CHECK_EQ(alarms_of(cluster, 0), "");
  for (std::size_t member = 0; member < 4; ++member) CHECK_FALSE(cluster[member].has_logged("different states"));
}

}  // namespace
}  // namespace etcd
