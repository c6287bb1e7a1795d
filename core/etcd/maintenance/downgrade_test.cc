#include "core/etcd/maintenance/downgrade_operation.h"

#include <doctest/doctest.h>

#include <string>

#include "core/etcd/testing/test_cluster.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using etcdserverpb::DowngradeRequest;
using testing::TestCluster;

// The version of the answer, or the error's text.
std::string downgrade(TestCluster& cluster, std::size_t at, DowngradeRequest::DowngradeAction action, std::string version = {}) {
  DowngradeRequest request;
  request.set_action(action);
  request.set_version(std::move(version));
  const auto answer = cluster.call<etcdserverpb::DowngradeResponse>(at, "/etcdserverpb.Maintenance/Downgrade", request);
  return answer.ok() ? answer.body.version() : answer.status.message;
}

// Returns the member's storage version and downgrade target.
std::string versions_at(TestCluster& cluster, std::size_t member) {
  const etcdserverpb::StatusResponse status = cluster.status(member);
  CHECK(status.has_downgradeinfo());
  CHECK_EQ(status.downgradeinfo().enabled(), !status.downgradeinfo().targetversion().empty());
  return status.storageversion() + ", " + status.downgradeinfo().targetversion();
}

TEST_CASE("what names a version to go back to") {  // behaviour reference §8.5
  for (const std::string_view text : {"3.6", "3.6.0", "3.6.9", "3.6.0-rc.1", "3.6.1+build"}) {
    CAPTURE(text);
    CHECK(parse_downgrade_target(text) == node::Version{3, 6, 0});
  }
  for (const std::string_view text : {"", "3", "3.", "3.6.", "3.6.0.0", "v3.6", "3.six", "3.6.0-rc 1", "3.6-rc"}) {
    CAPTURE(text);
    CHECK_FALSE(parse_downgrade_target(text).has_value());
  }
}

TEST_CASE("a downgrade is validated, enabled, seen by every member, and cancelled") {
  TestCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(10s);
  CHECK_EQ(downgrade(cluster, 0, DowngradeRequest::VALIDATE, "three"), "etcdserver: wrong downgrade target version format");
  for (const char* version : {"3.5", "3.7", "3.8.0", "2.6"}) {
    CAPTURE(version);
    CHECK_EQ(downgrade(cluster, 0, DowngradeRequest::VALIDATE, version), "etcdserver: invalid downgrade target version");
    CHECK_EQ(downgrade(cluster, 0, DowngradeRequest::ENABLE, version), "etcdserver: invalid downgrade target version");
  }
  CHECK_EQ(downgrade(cluster, 0, static_cast<DowngradeRequest::DowngradeAction>(7), "3.6"), "etcdserver: unknown method");
  CHECK_EQ(downgrade(cluster, 0, DowngradeRequest::CANCEL), "3.7");
  CHECK(cluster[0].has_logged("failed to cancel downgrade"));
  CHECK_EQ(downgrade(cluster, 1, DowngradeRequest::VALIDATE, "3.6.0"), "3.7");
  for (std::size_t member = 0; member < 3; ++member) CHECK_EQ(versions_at(cluster, member), "3.7.0, ");

  CHECK_EQ(downgrade(cluster, 1, DowngradeRequest::ENABLE, "3.6.0"), "3.7");
  CHECK_EQ(downgrade(cluster, 2, DowngradeRequest::ENABLE, "3.6"), "etcdserver: cluster has a downgrade job in progress");
  CHECK_EQ(downgrade(cluster, 2, DowngradeRequest::VALIDATE, "3.6"), "etcdserver: cluster has a downgrade job in progress");
  cluster.sim.run_for(10s);
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK_EQ(versions_at(cluster, member), "3.6.0, 3.6.0");
    CHECK(cluster[member].has_logged("The server is ready to downgrade"));
  }
  // The downgrade is stored, so a restarted member runs at the lower cluster version.
  cluster[0].crash(io::sim::CrashKind::power_loss);
  CHECK(cluster.put(1, "a", "x").ok());
  cluster.sim.run_for(10s);
  cluster[0].restart();
  REQUIRE(cluster.sim.run_until([&] { return cluster[0].ready; }, 30s));
  CHECK_EQ(versions_at(cluster, 0), "3.6.0, 3.6.0");

  CHECK_EQ(downgrade(cluster, 0, DowngradeRequest::CANCEL), "3.6");
  CHECK_EQ(versions_at(cluster, 0), "3.6.0, ");
  cluster.sim.run_for(10s);
  for (std::size_t member = 0; member < 3; ++member) CHECK_EQ(versions_at(cluster, member), "3.7.0, ");
  CHECK_EQ(downgrade(cluster, 0, DowngradeRequest::VALIDATE, "3.6"), "3.7");
}

}  // namespace
}  // namespace etcd
