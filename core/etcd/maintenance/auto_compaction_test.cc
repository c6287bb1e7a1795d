// The leader compacts automatically, and the next leader continues the schedule.
#include "core/etcd/maintenance/auto_compaction.h"

#include <doctest/doctest.h>

#include <string>

#include "core/etcd/testing/test_cluster.h"

namespace etcd {

using testing::TestCluster;
using testing::TestServer;
using namespace std::chrono_literals;

namespace {

// Makes one put each second.
void write_for(TestServer& server, int seconds) {
  for (int i = 0; i < seconds; ++i) {
    REQUIRE(server.put("key", std::to_string(i)).ok());
    server.sim.run_for(1s);
  }
}

std::int64_t newest(TestServer& server) { return server.get("key").body.header().revision(); }

bool is_readable(TestServer& server, std::int64_t revision) { return server.get("key", {}, revision).ok(); }

}  // namespace

TEST_CASE("history of one period is kept, and a compaction follows after each") {
  TestServer server;
  server.config.auto_compaction.mode = AutoCompaction::Mode::periodic;
  server.config.auto_compaction.period = 20s;
  server.start();
  write_for(server, 18);
  CHECK(is_readable(server, 2));
  write_for(server, 24);  // the second compaction is the first that finds something
  const std::int64_t now = newest(server);
  CHECK_FALSE(is_readable(server, 2));
  CHECK(is_readable(server, now - 19));
  CHECK(server.has_logged("starting auto periodic compaction"));
  CHECK(server.has_logged("completed auto periodic compaction"));
  write_for(server, 20);
  CHECK_FALSE(is_readable(server, now - 19));
  server.stop();
}

TEST_CASE("revision mode keeps the configured number of revisions") {
  TestServer server;
  server.config.auto_compaction.mode = AutoCompaction::Mode::revision;
  server.config.auto_compaction.revisions = 10;
  server.start();
  write_for(server, 30);
  CHECK(is_readable(server, 2));
  server.sim.run_for(5min);
  const std::int64_t now = newest(server);
  CHECK(is_readable(server, now - 10));
  CHECK_FALSE(is_readable(server, now - 11));
  CHECK(server.has_logged("completed auto revision compaction"));
  server.stop();
}

TEST_CASE("nothing is compacted unless auto compaction is configured") {
  TestServer server;
  server.start();
  write_for(server, 3);
  server.sim.run_for(2h);
  CHECK(is_readable(server, 2));
  server.stop();
}

TEST_CASE("the next leader knows what was current a period ago") {
  TestCluster cluster(3);
  for (const auto& member : cluster.members) {
    member->config.auto_compaction.mode = AutoCompaction::Mode::periodic;
    member->config.auto_compaction.period = 30s;
  }
  cluster.start();
  for (int i = 0; i < 25; ++i) {
    REQUIRE(cluster.put(0, "key", std::to_string(i)).ok());
    cluster.sim.run_for(1s);
  }
  const std::size_t first = cluster.leader();
  cluster[first].crash(io::sim::CrashKind::power_loss);
  const std::size_t next = cluster.leader();
  REQUIRE_NE(next, first);
  cluster.sim.run_for(12s);  // the first period ends, counted from the start
  CHECK(cluster[next].has_logged("completed auto periodic compaction"));
  cluster.sim.run_for(30s);
  etcdserverpb::RangeRequest request;
  request.set_key("key");
  request.set_revision(2);
  CHECK_EQ(cluster.call<etcdserverpb::RangeResponse>(next, "/etcdserverpb.KV/Range", request).status.message,
           "etcdserver: mvcc: required revision has been compacted");
}

}  // namespace etcd
