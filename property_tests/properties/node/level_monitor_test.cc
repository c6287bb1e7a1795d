#include "core/node/cluster/level_monitor.h"

#include <doctest/doctest.h>

#include <string>

#include "property_tests/properties/node/levels.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::kPreviousLevel;
using testing::TestCluster;

// Stops the member gracefully, and restarts it as a version that supports `level`.
void run_version(TestCluster& cluster, std::size_t member, node::Level level) {
  cluster[member].stop();
  REQUIRE(cluster.sim.run_until([&] { return cluster[member].stopped; }, 30s));
  cluster[member].server.reset();
  cluster[member].config.understood_level = level;
  cluster[member].start();
  REQUIRE(cluster.sim.run_until([&] { return cluster[member].ready; }, 30s));
}

TEST_CASE("members are upgraded one by one, and one goes back, before the level rises") {
  TestCluster cluster(3);
  testing::run_at(cluster, kPreviousLevel);
  cluster.start();
  const auto check_mixed = [&](const std::string& key) {
    CHECK(cluster.put(0, key, "x").ok());
    cluster.sim.run_for(10s);  // more than two polling rounds
    for (const std::size_t member : {0U, 1U, 2U}) CHECK(testing::level_at(cluster, member) == kPreviousLevel);
  };
  check_mixed("a");
  run_version(cluster, 0, node::kNewestLevel);
  check_mixed("b");
  run_version(cluster, 1, node::kNewestLevel);
  check_mixed("c");
  run_version(cluster, 0, kPreviousLevel);
  check_mixed("d");
  run_version(cluster, 0, node::kNewestLevel);
  check_mixed("e");

  run_version(cluster, 2, node::kNewestLevel);
  cluster.sim.run_for(10s);
  for (const std::size_t member : {0U, 1U, 2U}) {
    CHECK_EQ(cluster.get(member, "e"), "x");
    CHECK(testing::level_at(cluster, member) == node::kNewestLevel);
    CHECK(!cluster[member].failure);
  }
}

TEST_CASE("a member that is down keeps the level where it is") {
  TestCluster cluster(3);
  testing::run_at(cluster, kPreviousLevel);
  for (const std::size_t member : {0U, 1U}) cluster[member].config.understood_level = node::kNewestLevel;
  cluster.start();
  cluster[2].crash(io::sim::CrashKind::process_kill);
  cluster.sim.run_for(20s);
  CHECK(testing::level_at(cluster, 0) == kPreviousLevel);
  cluster[2].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[2].ready; }, 30s));
  CHECK(cluster.put(2, "a", "x").ok());
  CHECK(!cluster[2].failure);
}

TEST_CASE("a version that does not support the level of its log stops, and names the version to use") {
  TestCluster cluster(1);
  cluster.start();
  cluster[0].crash(io::sim::CrashKind::power_loss);
  testing::run_at(cluster, kPreviousLevel);
  cluster[0].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[0].failure.has_value(); }, 30s));
  CHECK(cluster[0].failure->detail.find("use the version that wrote it") != std::string::npos);
}

}  // namespace
}  // namespace etcd
