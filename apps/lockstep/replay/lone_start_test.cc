#include "apps/lockstep/replay/lone_start.h"

#include <doctest/doctest.h>

#include "apps/lockstep/replay/test_files.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_server.h"

namespace lockstep {

TEST_CASE("a member alone starts and serves, and each start is the same") {
  etcd::testing::TestServer server;
  server.start();
  REQUIRE(server.put("a", "1").ok());
  server.crash(io::sim::CrashKind::process_kill);
  const std::vector<io::sim::StoredFile> files = files_left_on(server.member);
  const ReplayFacts facts = examine(files, LogEnd::as_known);

  const Start start = start_alone(files, facts, LogEnd::as_known, {});
  CHECK_EQ(start.end, StartEnd::serves);
  CHECK(start.story.lanes.at(0).name == "default");
  const Start again = start_alone(files, facts, LogEnd::as_known, {});
  CHECK_EQ(start.digest, again.digest);
  CHECK_EQ(start.log, again.log);

  const runs::Attempt short_one{100, nullptr, {}};
  const Start cut = start_alone(files, facts, LogEnd::as_known, short_one);
  CHECK_EQ(cut.end, StartEnd::unfinished);
  CHECK_EQ(cut.turns, 100);
}

TEST_CASE("one member of three waits for its peers, but serves if its log is treated as committed") {
  etcd::testing::TestCluster cluster(3);
  cluster.start();
  cluster[0].crash(io::sim::CrashKind::process_kill);
  const std::vector<io::sim::StoredFile> files = files_left_on(cluster[0].node);
  const ReplayFacts facts = examine(files, LogEnd::as_known);
  CHECK_EQ(facts.log.group.size(), 3);
  CHECK_FALSE(is_alone(facts.log));
  CHECK_EQ(start_alone(files, facts, LogEnd::as_known, {}).end, StartEnd::waits);
  CHECK_EQ(start_alone(files, facts, LogEnd::as_committed, {}).end, StartEnd::serves);
}

TEST_CASE("a member that refuses to start reports the daemon's error") {
  etcd::testing::TestServer server;
  server.start();
  server.crash(io::sim::CrashKind::process_kill);
  std::vector<io::sim::StoredFile> files = files_left_on(server.member);
  io::sim::FileImage stranger;
  stranger.write(0, base::as_bytes("hello"));
  files.push_back({"wal/notes.txt", stranger});
  const Start start = start_alone(files, examine(files, LogEnd::as_known), LogEnd::as_known, {});
  CHECK_EQ(start.end, StartEnd::refuses);
  CHECK_NE(start.why.find("not a WAL file"), std::string::npos);
}

}  // namespace lockstep
