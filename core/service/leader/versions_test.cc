// When a service's version rises.
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/api/upgrade.pb.h"
#include "core/node/cluster/finalization.h"
#include "core/node/level_list.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/local/client_pool.h"
#include "core/service/local/local_port.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {
namespace {

// The hook of version 3 starts a task, which starts a second one. That runs until a client puts the row `stop`.
struct Relay : Features {
  explicit Relay(std::uint32_t version, const std::string& hook = "relay") : Features(version) {
    if (version >= 3) on_version(3, hook, &Relay::begin);
  }

  void begin(lockstep::Write& /*at*/) {
    if (rows.contains("throw")) static_cast<void>(std::stoi("x"));
    if (rows.contains("half") || rows.contains("directly")) seconds.start(1);
    if (!rows.contains("directly")) firsts.start(1);
  }
  lockstep::Step first(lockstep::Write& /*at*/, const int& key) {
    if (rows.contains("half")) static_cast<void>(std::stoi("x"));
    seconds.start(key);
    return lockstep::Step::done;
  }
  lockstep::Step second(lockstep::Write& /*at*/, const int& /*key*/) {
    for (int i = 0; i < 4000; ++i) static_cast<void>(rows.contains("a slow step"));
    return rows.contains("stop") ? lockstep::Step::done : lockstep::Step::again;
  }
  void repeat_hook(std::uint32_t version) { on_version(version, &Relay::begin); }
  void exempt() { upgrade_despite_tasks("seconds"); }

  lockstep::Tasks<int> firsts{this, "firsts", &Relay::first};
  lockstep::Tasks<int> seconds{this, "seconds", &Relay::second};
};

struct RelayCluster : FeaturesCluster {
  explicit RelayCluster(std::size_t size = 1) : FeaturesCluster(size, release(2)) {
    // The leader polls once per election timeout, and an endless task makes simulated time expensive.
    for (const auto& member : members) {
      member->options.config.heartbeat_interval = 10ms;
      member->options.config.election_timeout = 50ms;
    }
  }

  static lockstep::ServiceFactory release(std::uint32_t version) {
    return [version] { return std::make_unique<Relay>(version); };
  }
  double settled_version() {
    sim.run_for(200ms);
    return metric(0, "lockstep_service_version");
  }
  double deploy(std::uint32_t version) {
    for (std::size_t member = 0; member < members.size(); ++member) restart(member, release(version));
    return settled_version();
  }
  void wait_for_operator() {
    for (const auto& member : members) member->options.config.finalizes_manually = true;
  }
  lockstep::UpgradeStatus list_members(std::size_t member) {
    lockstep::UpgradeStatusRequest request;
    request.set_lists_members(true);
    return *call<lockstep::UpgradeStatus>(member, "/lockstep.Upgrades/Status", request);
  }
  bool try_to_finalize(std::size_t member) {
    const lockstep::FinalizeRequest request = node::finalize_request(list_members(member));
    return static_cast<bool>(call<lockstep::UpgradeStatus>(member, "/lockstep.Upgrades/Finalize", request));
  }
  bool ignore(const std::string& tasks) {
    lockstep::IgnoreTasksRequest request;
    request.set_name(tasks);
    return static_cast<bool>(call<lockstep::CrashesResponse>(0, "/lockstep.Crashes/IgnoreTasks", request));
  }
  void finalize(std::size_t member) {
    const auto status = call<lockstep::UpgradeStatus>(member, "/lockstep.Upgrades/Status", lockstep::UpgradeStatusRequest());
    REQUIRE(status->awaits_operator());
    lockstep::FinalizeRequest request;
    request.set_supported_level(status->supported_level());
    CHECK_FALSE(static_cast<bool>(call<lockstep::UpgradeStatus>(member, "/lockstep.Upgrades/Finalize", request)));
    request.set_schema_hash(status->schema_hash());
    REQUIRE(static_cast<bool>(call<lockstep::UpgradeStatus>(member, "/lockstep.Upgrades/Finalize", request)));
  }
};

TEST_CASE_FIXTURE(RelayCluster, "a version waits for the successors of a hook's task") {
  start();
  REQUIRE_EQ(deploy(4), 3);
  CHECK_EQ(metric(0, R"(lockstep_service_unfinished_work{kind="awaited",name="seconds"})"), 1);
  SUBCASE("until they end") { put(0, row("stop")); }
  SUBCASE("unless the operator exempts them") {
    CHECK_FALSE(ignore("firsts"));
    CHECK(ignore("seconds"));
  }
  SUBCASE("unless the author exempts them") {
    restart(0, [] {
      auto service = std::make_unique<Relay>(4);
      service->exempt();
      return service;
    });
  }
  CHECK_EQ(settled_version(), 4);
}

TEST_CASE_FIXTURE(RelayCluster, "a version waits for all tasks if an earlier feature level has run the hooks") {
  members[0]->run_at(node::Level::release_0_5);
  start();
  REQUIRE_EQ(deploy(3), 3);
  members[0]->run_at(node::kNewestLevel);
  CHECK_EQ(deploy(4), 3);
  sim.run_for(5s);  // the feature level rises first, at its own poll
  CHECK_EQ(settled_version(), 3);
  CHECK(ignore("seconds"));
  CHECK_EQ(settled_version(), 4);
}

TEST_CASE_FIXTURE(RelayCluster, "a version waits for a task that was already running when a hook started it") {
  start();
  REQUIRE_EQ(deploy(4), 3);
  put(0, row("directly"));
  REQUIRE(ignore("seconds"));
  restart(0, [] {
    auto service = std::make_unique<Relay>(6);
    service->repeat_hook(5);
    return service;
  });
  CHECK_EQ(settled_version(), 5);
}

TEST_CASE_FIXTURE(RelayCluster, "a version waits for a task in the list of an earlier feature level, also if another is exempted") {
  members[0]->run_at(node::Level::release_0_5);
  start();
  put(0, row("half"));
  REQUIRE_EQ(deploy(3), 3);
  members[0]->run_at(node::kNewestLevel);
  REQUIRE_EQ(deploy(4), 3);
  sim.run_for(5s);  // the feature level rises first, at its own poll
  REQUIRE_EQ(settled_version(), 3);
  REQUIRE(ignore("seconds"));
  CHECK_EQ(settled_version(), 3);
  CHECK(ignore("firsts"));
  CHECK_EQ(settled_version(), 4);
}

TEST_CASE_FIXTURE(RelayCluster, "a version waits for a hook that has thrown") {
  start();
  put(0, row("throw"));
  CHECK_EQ(deploy(4), 3);
}

TEST_CASE_FIXTURE(RelayCluster, "a member refuses a hook of a version that the cluster has reached without it") {
  start();
  put(0, row("stop"));
  REQUIRE_EQ(deploy(3), 3);
  members[0]->crash();
  members[0]->make_service = [] { return std::make_unique<Relay>(4, "other_branch"); };
  members[0]->start();
  wait_until([&] { return members[0]->failure.has_value(); });
  CHECK(members[0]->failure->detail.find("the hook on_version(3,other_branch) would never run") != std::string::npos);
}

TEST_CASE("a new cluster does not wait to be finalized") {
  RelayCluster cluster(3);
  for (const auto& member : cluster.members) member->options.config.finalizes_manually = true;
  cluster.start();
  CHECK_EQ(cluster.metric(0, "lockstep_feature_level"), node::to_number(node::kNewestLevel));
  CHECK_EQ(cluster.metric(0, "lockstep_service_version"), 2);
  CHECK_EQ(cluster.metric(0, "lockstep_upgrade_unfinalized"), 0);
}

TEST_CASE("one member that waits to be finalized keeps the feature level and the version, under any leader") {
  const node::Level before{node::to_number(node::kNewestLevel) - 1};
  RelayCluster cluster(3);
  for (const auto& member : cluster.members) member->run_at(before);
  cluster.start();
  cluster.put(0, row("stop"));
  cluster[2].options.config.finalizes_manually = true;
  for (const auto& member : cluster.members) member->options.config.understood_level = node::kNewestLevel;
  for (int round = 0; round < 3; ++round) {
    cluster.deploy(4);
    cluster.sim.run_for(6s);
    REQUIRE_EQ(cluster.metric(0, "lockstep_service_version"), 2);
    REQUIRE_EQ(cluster.metric(0, "lockstep_feature_level"), node::to_number(before));
  }

  cluster.finalize(2);
  cluster.sim.run_for(12s);
  CHECK_EQ(cluster.metric(0, "lockstep_service_version"), 4);
  CHECK_EQ(cluster.metric(0, "lockstep_feature_level"), node::to_number(node::kNewestLevel));
  CHECK_EQ(cluster.metric(2, "lockstep_upgrade_unfinalized"), 0);
}

TEST_CASE("one call at any member finalizes the whole cluster, but no later upgrade") {
  for (std::size_t called = 0; called < 3; ++called) {
    CAPTURE(called);
    RelayCluster cluster(3);
    cluster.wait_for_operator();
    cluster.start();
    cluster.put(0, row("stop"));
    CHECK(cluster.try_to_finalize(called));  // nothing is pending
    REQUIRE_EQ(cluster.deploy(3), 2);
    CHECK(cluster[called].has_logged("run `lockstep upgrade finalize`"));
    const lockstep::UpgradeStatus status = cluster.list_members(called);
    REQUIRE_EQ(status.members_size(), 3);
    for (const lockstep::MemberUpgrade& member : status.members()) CHECK(member.status().awaits_operator());

    cluster.finalize(called);
    CHECK_EQ(cluster.settled_version(), 3);
    CHECK_EQ(cluster.deploy(4), 3);
  }
}

TEST_CASE("a finalization that is refused has no effect, also once its obstacle is gone") {
  RelayCluster cluster(3);
  cluster[0].options.config.finalizes_manually = true;
  cluster.start();
  cluster.put(0, row("stop"));
  for (const std::size_t member : {0U, 1U}) cluster.restart(member, RelayCluster::release(3));
  std::string obstacle = "runs another build";
  SUBCASE("a member runs another build") {}
  SUBCASE("a member is down") {
    cluster[2].crash();
    obstacle = "does not respond";
  }
  CHECK(node::obstacle_to_finalizing(cluster.list_members(1).members()).contains(obstacle));
  CHECK_FALSE(cluster.try_to_finalize(0));
  CHECK_FALSE(cluster.try_to_finalize(1));

  cluster.restart(2, RelayCluster::release(3));
  CHECK_EQ(cluster.settled_version(), 2);
  CHECK(cluster.try_to_finalize(1));
  CHECK_EQ(cluster.settled_version(), 3);
}

TEST_CASE_FIXTURE(RelayCluster, "the program of an embedded member finalizes a cluster that waits below the floor") {
  TestMember& member = *members[0];
  member.run_at(node::Level::release_0_5);
  start();
  put(0, row("old", "kept"));
  member.crash();
  member.machine.restart();
  member.run_at(node::kNewestLevel);
  wait_for_operator();
  const auto port = std::make_shared<LocalPort>(member.machine.world());
  member.options.local_port = port;
  member.start();
  sim.run_for(5s);
  CHECK_FALSE(member.is_ready);
  CHECK(member.has_logged("run `lockstep upgrade finalize`"));
  CHECK_EQ(metric(0, "lockstep_feature_level_needed"), node::to_number(node::kFloorLevel));

  ClientPool program(member.machine.world(), *port, {});
  const std::string request = node::finalize_request(list_members(0)).SerializeAsString();
  std::optional<rpc::Status> result;
  program.call({ClientPool::Kind::once, "/lockstep.Upgrades/Finalize", request},
               [&result](const rpc::Status& status, const std::string& /*response*/) { result = status; });
  wait_until([&] { return result && member.is_ready; });
  CHECK(result->code == rpc::StatusCode::ok);
  CHECK_EQ(get(0, "old"), "kept");
  member.crash();
  member.options.local_port.reset();
}

TEST_CASE_FIXTURE(RelayCluster, "an upgrade that has taken its first step needs no second finalization") {
  members[0]->options.config.finalizes_manually = true;
  start();
  REQUIRE_EQ(deploy(4), 2);
  finalize(0);
  REQUIRE_EQ(settled_version(), 3);
  REQUIRE_EQ(deploy(4), 3);
  put(0, row("stop"));
  CHECK_EQ(settled_version(), 4);
  CHECK_EQ(deploy(5), 4);
}

}  // namespace
}  // namespace service::testing
