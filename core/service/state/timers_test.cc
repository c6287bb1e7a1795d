// Cluster time and timers.
#include <string>

#include "core/service/testing/test_script.h"

namespace service::testing {
namespace {

TEST_CASE("a timer fires once, on time, and can be moved or cancelled") {
  ScriptCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(20s);
  cluster.write((cluster.leader() + 1) % 3, "timer a 3000 timer b 1000 timer b 5000 timer c 1000 cancel c");
  cluster.sim.run_for(2900ms);
  CHECK_EQ(cluster.read(0), "");
  cluster.sim.run_for(200ms);
  CHECK_EQ(cluster.read(0), "a=! ");
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.read(0), "a=! b=! ");

  const std::uint64_t index = cluster.status(0).raftindex();
  cluster.sim.run_for(60s);
  CHECK_EQ(cluster.status(0).raftindex(), index);
}

TEST_CASE("a change of leader delays a timer a little, and never makes it early") {
  ScriptCluster cluster(3);
  cluster.start();
  // The monotonic clocks of the next leaders are far ahead of this one's.
  cluster.sim.run_for(100s);
  cluster[0].crash();
  cluster.start();
  etcdserverpb::MoveLeaderRequest move;
  move.set_targetid(cluster.status(0).header().member_id());
  REQUIRE(
      static_cast<bool>(cluster.call<etcdserverpb::MoveLeaderResponse>(cluster.leader(), "/etcdserverpb.Maintenance/MoveLeader", move)));

  const auto began = cluster.sim.now();
  cluster.write(0, "timer a 30000");
  std::int64_t before = 0;
  for (int i = 0; i < 3; ++i) {
    cluster.sim.run_for(4s);
    cluster[cluster.leader()].crash();
    cluster.sim.run_for(2500ms);
    cluster.start();
    const std::int64_t now = std::stoll(cluster.write(0, "now"));
    CHECK_GT(now, before);
    before = now;
  }
  CHECK_EQ(cluster.write(1, "take a"), "!");
  CHECK(cluster.sim.now() >= began + 30s);
  CHECK(cluster.sim.now() <= began + 45s);
}

TEST_CASE("timers survive a restart, many fire together, and one that throws does not stop the rest") {
  ScriptCluster cluster(1);
  cluster.start();
  std::string steps = "timer throws 19000";
  for (int i = 0; i < 300; ++i) steps += " timer " + std::to_string(i) + " 20000";
  cluster.write(0, steps);
  cluster.sim.run_for(10s);
  cluster[0].crash();
  cluster.start();
  CHECK_EQ(cluster.read(0), "");
  cluster.sim.run_for(12s);
  CHECK(cluster.has_metric(0, R"(lockstep_service_table_rows{table="rows"} 300)"));
  CHECK_EQ(cluster.read(0, "299"), "!");
  CHECK(cluster[0].has_logged("a timer's handler failed"));
}

}  // namespace
}  // namespace service::testing
