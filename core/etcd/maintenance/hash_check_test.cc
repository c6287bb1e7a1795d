// etcd's three corruption checks, in a cluster where one member has different keys.
#include "core/etcd/maintenance/hash_check.h"

#include <doctest/doctest.h>

#include <functional>
#include <string>

#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_forgery.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::EntryPassedOver;
using testing::TestCluster;

etcdserverpb::HashKVResponse hash_at(TestCluster& cluster, std::size_t member, std::int64_t revision) {
  etcdserverpb::HashKVRequest request;
  request.set_revision(revision);
  const auto answer = cluster.call<etcdserverpb::HashKVResponse>(member, "/etcdserverpb.Maintenance/HashKV", request);
  CHECK_MESSAGE(answer.ok(), answer.status.message);
  return answer.body;
}

void compact_hashed(TestCluster& cluster, std::int64_t revision) {
  etcdserverpb::CompactionRequest request;
  request.set_revision(revision);
  REQUIRE(cluster.call<etcdserverpb::CompactionResponse>(0, "/etcdserverpb.KV/Compact", request).ok());
}

void put_to_hash(TestCluster& cluster, int count) {
  for (int i = 0; i < count; ++i) REQUIRE(cluster.put(0, "key" + std::to_string(i % 5), std::to_string(i)).ok());
}

TEST_CASE("the hashes of the newest compactions are answered after what they need is gone") {  // backup reference §5
  TestCluster cluster(1);
  cluster.start();
  std::vector<etcdserverpb::HashKVResponse> before;
  for (int i = 0; i < 12; ++i) {
    put_to_hash(cluster, 7);
    const std::int64_t revision = hash_at(cluster, 0, 0).hash_revision() - 2;
    before.push_back(hash_at(cluster, 0, revision));
    compact_hashed(cluster, revision);
    cluster.sim.run_for(1s);
  }
  put_to_hash(cluster, 1);
  for (std::size_t i = 0; i < before.size(); ++i) {
    CAPTURE(i);
    if (i < 2) {
      etcdserverpb::HashKVRequest request;
      request.set_revision(before[i].hash_revision());
      const auto answer = cluster.call<etcdserverpb::HashKVResponse>(0, "/etcdserverpb.Maintenance/HashKV", request);
      CHECK_EQ(answer.status.message, "etcdserver: mvcc: required revision has been compacted");
      continue;
    }
    const etcdserverpb::HashKVResponse now = hash_at(cluster, 0, before[i].hash_revision());
    CHECK_EQ(now.hash(), before[i].hash());
    CHECK_EQ(now.compact_revision(), before[i].compact_revision());
    CHECK_EQ(now.hash_revision(), before[i].hash_revision());
    CHECK_GT(now.header().revision(), before[i].header().revision());
  }
}

// One member has a different value, and the state hash check is off.
struct Differing {
  explicit Differing(const std::function<void(ServerConfig&)>& configure) : cluster(3) {
    for (std::size_t member = 0; member < 3; ++member) {
      cluster[member].config.tuning.state_check_interval = 0s;
      configure(cluster[member].config);
    }
    cluster.start();
    victim = (cluster.leader() + 1) % 3;
    id = cluster.id(victim);
    put_to_hash(cluster, 20);
    cluster.sim.run_for(10s);
    CHECK_EQ(alarms(), "");
  }
  void differ() {
    const std::size_t other = (victim + 1) % 3;
    REQUIRE(cluster.put(other, "key", "x").ok());
    cluster.sim.run_for(20ms);
    cluster[victim].crash(io::sim::CrashKind::process_kill);
    cluster[victim].node.restart();
    EntryPassedOver(cluster.sim, cluster[victim].node, "key");
    cluster[victim].start();
  }
  std::string alarms() {
    std::string all;
    const auto answer =
        cluster.call<etcdserverpb::AlarmResponse>((victim + 1) % 3, "/etcdserverpb.Maintenance/Alarm", etcdserverpb::AlarmRequest());
    for (const etcdserverpb::AlarmMember& one : answer.body.alarms()) all += std::to_string(one.memberid()) + " ";
    return all;
  }

  TestCluster cluster;
  std::size_t victim = 0;
  std::uint64_t id = 0;
};

TEST_CASE("the periodic comparison finds a follower with another value") {
  Differing test([](ServerConfig& config) { config.corrupt_check_time = 3s; });
  test.differ();
  REQUIRE(test.cluster.sim.run_until([&] { return test.cluster[test.victim].ready; }, 30s));
  test.cluster.sim.run_for(10s);
  CHECK_EQ(test.alarms(), std::to_string(test.id) + " ");
}

TEST_CASE("a member that loses leadership abandons its check at any stage") {
  TestCluster cluster(3);
  for (std::size_t member = 0; member < 3; ++member) cluster[member].config.corrupt_check_time = 1ms;
  cluster.start();
  for (int i = 0; i < 30; ++i) {
    const std::size_t former = cluster.leader();
    const std::size_t next = (former + 1) % 3;
    etcdserverpb::MoveLeaderRequest request;
    request.set_targetid(cluster.id(next));
    REQUIRE(cluster.call<etcdserverpb::MoveLeaderResponse>(former, "/etcdserverpb.Maintenance/MoveLeader", request).ok());
    cluster[former].node.observation().log.clear();
    cluster.sim.run_for(200ms);
    CHECK(cluster[next].has_logged("finished peer corruption check"));
    CHECK_FALSE(cluster[former].has_logged("finished peer corruption check"));
  }
}

TEST_CASE("the comparison of compactions finds it when the next one comes") {
  Differing test([](ServerConfig& config) {
    config.compact_hash_check = true;
    config.compact_hash_check_time = 3s;
  });
  const std::int64_t revision = hash_at(test.cluster, 0, 0).hash_revision();
  compact_hashed(test.cluster, revision - 3);
  test.cluster.sim.run_for(10s);
  CHECK_EQ(test.alarms(), "");
  test.differ();
  REQUIRE(test.cluster.sim.run_until([&] { return test.cluster[test.victim].ready; }, 30s));
  put_to_hash(test.cluster, 5);
  compact_hashed(test.cluster, revision + 3);
  test.cluster.sim.run_for(10s);
  CHECK_EQ(test.alarms(), std::to_string(test.id) + " ");
}

TEST_CASE("with the initial check enabled, a member that differs does not start serving") {
  Differing test([](ServerConfig& config) { config.initial_corrupt_check = true; });
  CHECK_FALSE(test.cluster[test.victim].has_logged("initial corruption check"));  // it has just been founded
  test.differ();
  REQUIRE(test.cluster.sim.run_until([&] { return test.cluster[test.victim].ready || test.cluster[test.victim].failure; }, 30s));
  REQUIRE(test.cluster[test.victim].failure.has_value());
  CHECK(test.cluster[test.victim].failure->detail.find("found data inconsistency with peers") != std::string::npos);
  // The other members agree with each other.
  const std::size_t other = (test.victim + 1) % 3;
  test.cluster[other].crash(io::sim::CrashKind::process_kill);
  test.cluster[other].restart();
  REQUIRE(test.cluster.sim.run_until([&] { return test.cluster[other].ready || test.cluster[other].failure; }, 30s));
  CHECK(test.cluster[other].ready);
  CHECK(test.cluster[other].has_logged("initial corruption checking passed"));
}

}  // namespace
}  // namespace etcd
