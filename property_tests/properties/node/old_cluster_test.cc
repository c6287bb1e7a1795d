// A cluster that has served below the floor (core/node/cluster/founding.h).
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include "core/api/lease.pb.h"
#include "io/sim/decisions.h"
#include "property_tests/properties/node/levels.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::level_at;

constexpr node::Level kOldClusterLevel = node::Level::release_0_5;

// Three members that have written a key at the old level, and have then been killed.
struct OldCluster : testing::TestCluster {
  explicit OldCluster(std::uint64_t seed = 1) : TestCluster(3, seed) {
    testing::run_at(*this, kOldClusterLevel);
    start();
    etcdserverpb::LeaseGrantRequest grant;
    grant.set_id(7);
    grant.set_ttl(5);
    REQUIRE(call<etcdserverpb::LeaseGrantResponse>(0, "/etcdserverpb.Lease/LeaseGrant", grant).ok());
    sim.run_for(1s);  // so the stores have the publications
    REQUIRE(put(0, "old", "kept").ok());
    for (const auto& member : members) member->crash(io::sim::CrashKind::power_loss);
  }

  void start_upgraded(std::size_t member) {
    members[member]->config.understood_level = node::kNewestLevel;
    members[member]->config.lowest_served_level = node::kFloorLevel;
    members[member]->restart();
  }
  void wait_until_ready() {
    REQUIRE(sim.run_until([&] { return all_ready(); }, 60s));
  }
  void finalize(std::size_t member) {
    lockstep::FinalizeRequest request;
    request.set_supported_level(node::to_number(node::kNewestLevel));
    REQUIRE(call<lockstep::UpgradeStatus>(member, "/lockstep.Upgrades/Finalize", request).ok());
  }
  void check_serves_nothing(std::size_t member) {
    CHECK_FALSE(members[member]->ready);
    CHECK(members[member]->has_logged("serves no clients until its feature level has risen"));
    CHECK(level_at(*this, member) == kOldClusterLevel);
    CHECK(put(member, "new", "x").status.message.contains("lockstep upgrade status"));
    CHECK(get(member, "old", true).contains("lockstep upgrade status"));
  }
};

TEST_CASE("an old cluster rises to the floor and serves, whenever its members crash meanwhile, and also without one of them") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    OldCluster cluster(seed);
    io::sim::Decisions decisions(seed);
    const std::size_t running = seed % 2 == 0 ? 3 : 2;
    for (std::size_t member = 0; member < running; ++member) cluster.start_upgraded(member);
    for (std::uint64_t round = 0; round < 3; ++round) {
      cluster.sim.run_for(decisions.between("crash-after", {round}, {}, running == 3 ? 1500ms : 8s));
      testing::TestMember& victim = cluster[decisions.below("victim", {round}, running)];
      victim.crash(io::sim::CrashKind::power_loss);
      victim.restart();
    }
    cluster.wait_until_ready();
    for (std::size_t member = 0; member < running; ++member) {
      CHECK(level_at(cluster, member) >= node::kFloorLevel);
      CHECK_EQ(cluster.get(member, "old"), "kept");
    }
    CHECK(cluster.put(0, "new", "x").ok());
  }
}

TEST_CASE("a member of an earlier release keeps an old cluster as it is, so the others can still go back") {
  for (const std::size_t upgraded : {1U, 2U}) {
    CAPTURE(upgraded);
    OldCluster cluster(upgraded);
    for (std::size_t member = 0; member < 3; ++member) member < upgraded ? cluster.start_upgraded(member) : cluster[member].restart();
    cluster.sim.run_for(20s);
    cluster.check_serves_nothing(0);
    CHECK_GE(cluster.leader(), upgraded);
    CHECK(cluster.put(2, "meanwhile", "x").ok());

    testing::run_at(cluster, kOldClusterLevel);
    for (std::size_t member = 0; member < upgraded; ++member) {
      cluster[member].crash(io::sim::CrashKind::process_kill);
      cluster[member].restart();
    }
    cluster.wait_until_ready();
    CHECK_EQ(cluster.get(0, "old"), "kept");
  }
}

TEST_CASE("a member of an old cluster without a quorum says what it waits for") {
  OldCluster cluster;
  cluster.start_upgraded(0);
  cluster.sim.run_for(10s);
  cluster.check_serves_nothing(0);
}

TEST_CASE("an old cluster that waits for its operator writes nothing, and its leases do not expire") {
  for (std::size_t manual = 0; manual < 2; ++manual) {
    CAPTURE(manual);
    OldCluster cluster;
    cluster[manual].config.finalizes_manually = true;
    for (const std::size_t member : {0U, 1U}) cluster.start_upgraded(member);
    cluster.sim.run_for(5s);
    const std::uint64_t last_index = cluster.status(0).raftindex();
    cluster.sim.run_for(30s);
    for (const std::size_t member : {0U, 1U}) cluster.check_serves_nothing(member);
    CHECK_EQ(cluster.status(0).raftindex(), last_index);
    CHECK(testing::upgrade_status_at(cluster, manual).awaits_operator());

    cluster.finalize(0);
    cluster.wait_until_ready();
    etcdserverpb::LeaseTimeToLiveRequest lease;
    lease.set_id(7);
    const auto time_to_live = [&] {
      return cluster.call<etcdserverpb::LeaseTimeToLiveResponse>(0, "/etcdserverpb.Lease/LeaseTimeToLive", lease).body.ttl();
    };
    CHECK_GE(time_to_live(), 4);
    cluster.sim.run_for(10s);
    CHECK_EQ(time_to_live(), -1);
  }
}

}  // namespace
}  // namespace etcd
