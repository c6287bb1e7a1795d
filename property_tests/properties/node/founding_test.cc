#include "core/node/cluster/founding.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "core/api/auth.pb.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/node/forwarding/paths.h"
#include "core/node/level_list.h"
#include "core/node/lineage/claim.h"
#include "core/peer/lineage_guard.h"
#include "property_tests/properties/node/levels.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::kPreviousLevel;
using testing::TestCluster;

std::string add_founding_role(TestCluster& cluster, std::size_t member) {
  etcdserverpb::AuthRoleAddRequest request;
  request.set_name("role-" + std::to_string(member));
  return cluster.call<etcdserverpb::AuthRoleAddResponse>(member, "/etcdserverpb.Auth/RoleAdd", request).status.message;
}

bool fails_with(TestCluster& cluster, testing::TestMember& member, const std::string& text) {
  return cluster.sim.run_until([&] { return member.failure.has_value(); }, 30s) && member.failure->detail.find(text) != std::string::npos;
}

TEST_CASE("each member of a new cluster accepts every request as soon as it is ready, even with a founder absent") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    TestCluster cluster(3, seed);
    cluster[0].start();
    cluster[1].start();
    if (seed % 3 == 0) cluster[2].start();
    if (seed % 3 == 1) static_cast<void>(cluster[2].node.crash(io::sim::CrashKind::power_loss));  // requests to it time out
    const std::size_t member = seed % 2;
    REQUIRE(cluster.sim.run_until([&] { return cluster[member].ready; }, 10s));
    CHECK_EQ(add_founding_role(cluster, member), "");
  }
}

TEST_CASE("the leader waits for a founder that restarts before it has reported its level") {
  TestCluster cluster(3);
  for (const auto& member : cluster.members) member->start();
  const auto leads = [](const auto& member) { return member->has_logged("became leader"); };
  REQUIRE(cluster.sim.run_until([&] { return std::ranges::any_of(cluster.members, leads); }, 10s));
  const std::size_t leader = leads(cluster.members[0]) ? 0 : leads(cluster.members[1]) ? 1 : 2;
  testing::TestMember& founder = cluster[(leader + 1) % 3];
  founder.crash(io::sim::CrashKind::process_kill);
  cluster.sim.run_for(500ms);
  founder.restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[leader].ready; }, 10s));
  CHECK_EQ(add_founding_role(cluster, leader), "");
}

TEST_CASE("a cluster that began empty rejects a restored member") {
  TestCluster cluster(3);
  cluster.start();
  SUBCASE("in its first process") {}
  SUBCASE("after a restart") {
    cluster[0].crash(io::sim::CrashKind::power_loss);
    cluster[0].restart();
    REQUIRE(cluster.sim.run_until([&] { return cluster[0].ready; }, 10s));
  }
  const node::LineageClaim restored{.member = base::MemberId(9), .origin = 77, .is_new = true};
  rpc::CallOptions options;
  options.metadata.push_back({std::string(peer::kLineageName), node::encode_claim(restored)});
  rpc::Channel channel(cluster.client.world(), cluster[0].config.listen_peer[0], rpc::ChannelOptions(), nullptr);
  testing::TestServer::Call call;
  channel.unary(node::kPeerLevelPath, {}, options, call);
  REQUIRE(cluster.sim.run_until([&] { return call.status.has_value(); }, 10s));
  CHECK_NE(call.status->message.find("began with other data"), std::string::npos);
}

TEST_CASE("a founder of an earlier release keeps the level down if it is present, and stops if it comes late") {
  TestCluster cluster(3);
  testing::run_at(cluster, kPreviousLevel);
  for (const std::size_t member : {0U, 1U}) cluster[member].config.understood_level = node::kNewestLevel;
  SUBCASE("present") {
    cluster.start();
    CHECK(testing::level_at(cluster, 0) == kPreviousLevel);
    CHECK(cluster.put(2, "k", "v").ok());
  }
  SUBCASE("late") {
    cluster[0].start();
    cluster[1].start();
    REQUIRE(cluster.sim.run_until([&] { return cluster.all_ready(); }, 10s));
    cluster[2].start();
    CHECK(fails_with(cluster, cluster[2], "use the version that wrote it"));
    CHECK_FALSE(cluster[2].ready);
    cluster[2].crash(io::sim::CrashKind::process_kill);
    cluster[2].config.understood_level = node::kNewestLevel;
    cluster[2].restart();
    REQUIRE(cluster.sim.run_until([&] { return cluster.all_ready(); }, 10s));
    CHECK_EQ(add_founding_role(cluster, 2), "");
  }
}

TEST_CASE("an existing cluster does not raise its level past a founder that has never started") {
  TestCluster cluster(3);
  testing::run_at(cluster, kPreviousLevel);
  for (const std::size_t member : {0U, 1U}) cluster[member].start();
  REQUIRE(cluster.sim.run_until([&] { return cluster.all_ready(); }, 30s));
  for (const std::size_t member : {0U, 1U}) {
    cluster[member].config.understood_level = node::kNewestLevel;
    cluster[member].crash(io::sim::CrashKind::power_loss);
    cluster[member].restart();
  }
  REQUIRE(cluster.sim.run_until([&] { return cluster.all_ready(); }, 30s));
  cluster.sim.run_for(10s);
  CHECK(testing::level_at(cluster, 0) == kPreviousLevel);
}

TEST_CASE("a member that lost its disk is refused, whether it claims to found the cluster or to join it") {
  TestCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(1s);
  cluster[2].crash(io::sim::CrashKind::process_kill);
  cluster.sim.run_for(5s);
  REQUIRE(cluster.put(0, "acknowledged", "yes").ok());
  for (const std::size_t member : {0U, 1U}) cluster[member].crash(io::sim::CrashKind::process_kill);
  cluster[1].node.wipe_disk();
  SUBCASE("it starts first") {
    cluster[1].restart();
    cluster.sim.run_for(10s);
    cluster[2].restart();
  }
  SUBCASE("it joins") {
    cluster[2].restart();
    cluster.sim.run_for(1s);
    cluster[1].config.is_joining = true;
    cluster[1].restart();
  }
  CHECK(fails_with(cluster, cluster[1], "has already been bootstrapped"));
  cluster[0].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[2].ready; }, 30s));
  CHECK_EQ(cluster.get(2, "acknowledged"), "yes");
}

TEST_CASE("a member that lost its disk is refused even if its flags make another cluster ID") {
  TestCluster cluster(3);
  cluster.start();
  cluster[1].crash(io::sim::CrashKind::process_kill);
  cluster[1].node.wipe_disk();
  cluster[1].config.initial_cluster.pop_back();
  cluster[1].restart();
  CHECK(fails_with(cluster, cluster[1], "has already been bootstrapped"));
}

}  // namespace
}  // namespace etcd
