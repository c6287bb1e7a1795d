// Work that goes through the log without a client: handlers of versions, tasks, and the filling of indexes.
#include <memory>
#include <string>

#include "core/node/level_list.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

constexpr const char* kPurges = "lockstep_service_table_rows{table=\"purges\"}";

std::unique_ptr<lockstep::Service> first_release() { return std::make_unique<Features>(1); }
std::unique_ptr<lockstep::Service> second_release() { return std::make_unique<Features>(2); }

TEST_CASE("a new cluster runs the handlers of all versions in order, and an upgrade only the new one") {
  FeaturesCluster fresh(1);
  fresh.start();
  CHECK_EQ(fresh.get(0, "versions"), "12");

  FeaturesCluster cluster(3, first_release);
  cluster.start();
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK_EQ(cluster.get(0, "versions"), "1");
    cluster.restart(member, second_release);
    cluster.sim.run_for(12s);
  }
  cluster.restart(0, second_release);
  CHECK_EQ(cluster.get(0, "versions"), "12");
}

TEST_CASE("below feature level 23, a build that lacks a hook of the log stops at it") {
  const auto without_hook = [] {
    auto service = std::make_unique<Features>(1);
    lockstep::detail::definition_of(*service).hooks.clear();
    return service;
  };
  FeaturesCluster other(1, first_release);
  other[0].run_at(node::Level::release_0_6);
  other.start();
  other[0].crash(io::sim::CrashKind::power_loss);
  other[0].make_service = without_hook;
  other[0].start();
  other.wait_until([&] { return other[0].failure.has_value(); });
  CHECK(other[0].failure->detail.find("the log runs `on_version(1)` of features.Rows, which this build lacks") != std::string::npos);
}

TEST_CASE("a new index is filled across a change of leader, while its readers wait and other writes go on") {
  FeaturesCluster cluster(3, first_release);
  cluster.start();
  for (int i = 0; i < 10; ++i) cluster.run(0, "Load", counted("k" + std::to_string(i) + "-", 1000, "owner"));
  for (std::size_t member = 0; member < 3; ++member) cluster.restart(member, second_release);
  const std::string filling = "lockstep_service_index_filling{index=\"by_owner\"}";
  const std::size_t leader = cluster.leader();
  const std::size_t other = (leader + 1) % 3;
  for (int i = 0; i < 5000 && cluster.metric(other, filling) == 0; ++i) cluster.sim.run_for(5ms);
  const auto owned = cluster.open(other, "Owned", row("", "", "owner7"));
  cluster.put(other, row("a", "before the cursor", "owner7"));
  cluster.put(other, row("z", "behind it", "owner7"));
  cluster.put(other, row("k9-7", "moved", "other"));
  REQUIRE_EQ(cluster.metric(other, filling), 1);
  CHECK(owned->values.empty());
  cluster[leader].crash();
  CHECK_LE(cluster.wait_while(other, filling), io::kTurnMax);
  CHECK_EQ(cluster.outcome(*owned), "behind it");
  CHECK_EQ(owned->values.size(), 11);
  CHECK_EQ(cluster.metric(other, "lockstep_service_table_rows{table=\"by_owner\"}"), 10'003);
}

TEST_CASE("a unique index keeps old duplicates, and refuses new ones") {
  FeaturesCluster cluster(1, first_release);
  cluster.start();
  cluster.put(0, row("a", "1", "", "x"));
  cluster.put(0, row("b", "2", "", "x"));
  cluster.restart(0, second_release);
  cluster.sim.run_for(12s);
  CHECK(cluster[0].has_logged("a unique index has duplicates from before it existed"));
  cluster.put(0, row("b", "3", "", "x"));
  CHECK_EQ(cluster.run(0, "Put", row("c", "4", "", "x")), "ALREADY_EXISTS: another row has the same key in the index \"by_name\"");
  CHECK(cluster.get(0, "c").starts_with("NOT_FOUND"));
  cluster.put(0, row("a", "1", "", "y"));
  cluster.run(0, "Erase", row("b"));
  cluster.put(0, row("c", "4", "", "x"));
}

TEST_CASE("a fill fails at a row for which the index's function throws, and a fixed build completes it") {
  FeaturesCluster cluster(1, first_release);
  cluster.start();
  REQUIRE_EQ(cluster.run(0, "Load", counted("a", 5, "ann")), "");
  cluster.restart(0, [] {
    auto service = std::make_unique<Features>(2);
    for (lockstep::detail::IndexDefinition& index : lockstep::detail::definition_of(*service).indexes)
      index.prefix_of = [](std::string_view /*value*/) { return std::to_string(std::stoi("x")); };
    return service;
  });
  cluster.sim.run_for(10s);
  const std::string failed = R"(lockstep_service_unfinished_work{kind="index",name="by_owner"})";
  CHECK_EQ(cluster.metric(0, failed), 1);

  cluster[0].options.config.build = "fixed";
  cluster.restart(0, second_release);
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.metric(0, failed), 0);
  CHECK_EQ(cluster.metric(0, R"(lockstep_service_table_rows{table="by_owner"})"), 6);  // with the row `versions`
}

TEST_CASE("an index that was added without a new version says so") {
  FeaturesCluster cluster(1, [] {
    auto service = std::make_unique<Features>(2);
    std::erase_if(lockstep::detail::definition_of(*service).hooks, [](const auto& hook) { return hook.name.starts_with("index"); });
    return service;
  });
  cluster.start();
  cluster.restart(0, second_release);
  CHECK(cluster.run(0, "Owned", row(""))
            .ends_with("was added without a new version; raise the service's version to 3, and give that to since()"));
}

TEST_CASE("tasks take turns, and a write waits for one of their steps at most") {
  FeaturesCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  for (int i = 0; i < 20; ++i) cluster.run(leader, "Load", counted((i % 2 == 0 ? "a" : "b") + std::to_string(i) + "-", 500));
  cluster.run(leader, "Purge", counted("a", 150));
  cluster.run(leader, "Purge", counted("b", 150));
  for (int i = 0; i < 10; ++i) {
    const double before = cluster.metric(leader, "lockstep_service_table_rows{table=\"rows\"}");
    cluster.put(leader, row("versions", "12"));
    REQUIRE_EQ(cluster.metric(leader, kPurges), 2);
    CHECK_LE(before - cluster.metric(leader, "lockstep_service_table_rows{table=\"rows\"}"), 2 * 150);
  }
  CHECK_LE(cluster.wait_while(leader, kPurges), io::kTurnMax);
  CHECK_EQ(cluster.run(leader, "Get", row("versions")), "12");
  CHECK_EQ(cluster.metric(leader, "lockstep_service_table_rows{table=\"rows\"}"), 1);
}

}  // namespace
}  // namespace service::testing
