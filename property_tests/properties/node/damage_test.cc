// A member whose files become corrupt while it runs.
#include <doctest/doctest.h>

#include <string>

#include "core/base/bytes.h"
#include "core/etcd/testing/test_cluster.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::TestCluster;

constexpr std::string_view kRottenFile = "store-1/db";

std::string bytes_of_store(io::sim::Node& node) {
  auto opened = node.world().disk.open_page_file(kRottenFile, io::Open::existing);
  REQUIRE(opened.has_value());
  std::string bytes(*(*opened)->size(), '\0');
  REQUIRE(*(*opened)->read(0, base::as_writable_bytes(bytes)) == bytes.size());
  return bytes;
}

// One bit of the value changes on the member's disk.
void rot_value(TestCluster& cluster, std::size_t member, std::string_view value) {
  const std::size_t at = bytes_of_store(cluster[member].node).find(value);
  REQUIRE_NE(at, std::string::npos);
  REQUIRE(cluster[member].node.rot_at(kRottenFile, at, 5));
}

etcdserverpb::AlarmResponse alarms_at(TestCluster& cluster, std::size_t member) {
  return cluster.call<etcdserverpb::AlarmResponse>(member, "/etcdserverpb.Maintenance/Alarm", etcdserverpb::AlarmRequest()).body;
}

TEST_CASE("a bit flips in a row of a running member: it stops, and the others raise the alarm for it") {
  for (const bool is_leader : {false, true}) {
    CAPTURE(is_leader);
    TestCluster cluster(3);
    cluster.start();
    REQUIRE(cluster.put(0, "a", "a value that is easily found").ok());
    cluster.sim.run_for(10s);
    const std::size_t victim = is_leader ? cluster.leader() : (cluster.leader() + 1) % 3;
    const std::size_t other = (victim + 1) % 3;
    const std::uint64_t id = cluster.id(victim);
    rot_value(cluster, victim, "a value that is easily found");
    REQUIRE(cluster.sim.run_until([&] { return cluster[victim].failure.has_value(); }, 20s));
    CHECK_EQ(cluster[victim].failure->code, base::Code::damaged);
    CHECK(cluster[victim].has_logged("another member has raised the CORRUPT alarm for this member"));
    cluster[victim].crash(io::sim::CrashKind::process_kill);
    const etcdserverpb::AlarmResponse alarms = alarms_at(cluster, other);
    REQUIRE_EQ(alarms.alarms_size(), 1);
    CHECK_EQ(alarms.alarms(0).memberid(), id);
    CHECK_EQ(alarms.alarms(0).alarm(), etcdserverpb::CORRUPT);
    CHECK_EQ(cluster.get(other, "a"), "a value that is easily found");
  }
}

TEST_CASE("a bit flips in a row while a member is down: it does not start, and the others raise the alarm for it") {
  TestCluster cluster(3);
  cluster.start();
  REQUIRE(cluster.put(0, "a", "a value that is easily found").ok());
  cluster.sim.run_for(10s);
  const std::size_t victim = cluster.leader();
  const std::size_t other = (victim + 1) % 3;
  const std::uint64_t id = cluster.id(victim);
  cluster[victim].stop();  // all that the store holds is in its first file
  REQUIRE(cluster.sim.run_until([&] { return cluster[victim].stopped; }, 20s));
  cluster[victim].crash(io::sim::CrashKind::process_kill);
  cluster[victim].node.restart();
  REQUIRE(cluster[victim].node.world().disk.remove("store-1/db-wal"));
  rot_value(cluster, victim, "a value that is easily found");
  cluster[victim].start();
  REQUIRE(cluster.sim.run_until([&] { return cluster[victim].failure.has_value(); }, 20s));
  CHECK_EQ(cluster[victim].failure->code, base::Code::damaged);
  CHECK(cluster[victim].has_logged("another member has raised the CORRUPT alarm for this member"));
  const etcdserverpb::AlarmResponse alarms = alarms_at(cluster, other);
  REQUIRE_EQ(alarms.alarms_size(), 1);
  CHECK_EQ(alarms.alarms(0).memberid(), id);
}

TEST_CASE("a damaged member stops even if it reaches no peer, or has none") {
  for (const std::size_t size : {1U, 3U}) {
    CAPTURE(size);
    TestCluster cluster(size);
    cluster.start();
    REQUIRE(cluster.put(0, "a", "a value that is easily found").ok());
    cluster.sim.run_for(10s);
    for (std::size_t member = 1; member < size; ++member) cluster[member].crash(io::sim::CrashKind::process_kill);
    rot_value(cluster, 0, "a value that is easily found");
    REQUIRE(cluster.sim.run_until([&] { return cluster[0].failure.has_value(); }, 30s));
    CHECK_EQ(cluster[0].failure->code, base::Code::damaged);
    CHECK_EQ(cluster[0].has_logged("no other member could raise the CORRUPT alarm"), size > 1);
    cluster[0].stop();
    REQUIRE(cluster.sim.run_until([&] { return cluster[0].stopped; }, 30s));
  }
}

}  // namespace
}  // namespace etcd
