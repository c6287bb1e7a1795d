// The Kubernetes probes /livez and /readyz.
#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "core/etcd/testing/test_changing.h"
#include "core/etcd/testing/test_cluster.h"
#include "io/sim/test_programs.h"

namespace etcd {

using namespace etcd::testing;

namespace {

// Returns the HTTP status, a space, and the body.
std::string probe(TestCluster& cluster, std::size_t member, std::string_view target) {
  io::sim::testing::TestPeer peer;
  const ServerConfig& config = cluster[member].config;
  peer.stream =
      cluster.client.world().network.connect((config.listen_metrics.empty() ? config.listen_client : config.listen_metrics)[0], peer);
  peer.send("GET " + std::string(target) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  REQUIRE(cluster.sim.run_until([&] { return peer.finished || peer.closed; }, 30s));
  const std::size_t body = peer.received.find("\r\n\r\n");
  REQUIRE_NE(body, std::string::npos);
  return peer.received.substr(9, 4) + peer.received.substr(body + 4);
}

}  // namespace

TEST_CASE("a serving member is live and ready") {
  TestCluster cluster(1);
  cluster.start();
  CHECK_EQ(probe(cluster, 0, "/livez"), "200 ok\n");
  CHECK_EQ(probe(cluster, 0, "/readyz"), "200 ok\n");
  CHECK_EQ(probe(cluster, 0, "/readyz?verbose"),
           "200 [+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n");
  CHECK_EQ(probe(cluster, 0, "/readyz?verbose&exclude=linearizable_read&exclude=non_learner&exclude=nonsense"),
           "200 [+]data_corruption ok\n[+]serializable_read ok\nok\n");
  CHECK_EQ(probe(cluster, 0, "/readyz/linearizable_read?verbose"), "200 [+]linearizable_read ok\nok\n");
  CHECK_EQ(probe(cluster, 0, "/livez/serializable_read"), "200 ok\n");
  CHECK_EQ(probe(cluster, 0, "/livez/linearizable_read"), "404 404 page not found\n");
}

TEST_CASE("a member without a quorum is live, but not ready") {
  TestCluster cluster(3);
  cluster.start();
  REQUIRE(cluster.put(0, "k", "v").ok());
  cluster[1].crash(io::sim::CrashKind::process_kill);
  cluster[2].crash(io::sim::CrashKind::process_kill);
  CHECK_EQ(probe(cluster, 0, "/livez"), "200 ok\n");
  const std::string answer = probe(cluster, 0, "/readyz");
  CHECK(answer.starts_with("503 [+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed: etcdserver: "));
  CHECK(answer.ends_with("\n[+]non_learner ok\n\n"));
  CHECK_EQ(probe(cluster, 0, "/readyz?exclude=linearizable_read"), "200 ok\n");
}

TEST_CASE("a member is not ready before it serves clients, although it could read") {
  TestCluster cluster(3);
  cluster.start();
  const std::size_t member = (cluster.leader() + 1) % 3;
  cluster[member].crash(io::sim::CrashKind::process_kill);
  cluster[(member + 1) % 3].node.pause(60s);  // the initial check waits for it
  cluster[member].config.initial_corrupt_check = true;
  cluster[member].config.listen_metrics = {{cluster[member].config.name, 2381}};
  cluster[member].restart();
  cluster.sim.run_for(3s);
  CHECK_EQ(probe(cluster, member, "/readyz/linearizable_read"), "200 ok\n");
  CHECK_EQ(probe(cluster, member, "/livez"), "200 ok\n");
  CHECK(probe(cluster, member, "/health?serializable=true").starts_with("200"));
  CHECK(probe(cluster, member, "/readyz").starts_with("503"));
  CHECK(probe(cluster, member, "/health").starts_with("503"));
  CHECK_FALSE(cluster[member].ready);
  REQUIRE(cluster.sim.run_until([&] { return cluster[member].ready; }, 30s));
  CHECK_EQ(probe(cluster, member, "/readyz"), "200 ok\n");
}

TEST_CASE("a founder that waits for the others is live, but not ready") {
  TestCluster cluster(3);
  cluster[0].config.listen_metrics = {{"m1", 2381}};
  cluster[0].start();
  cluster.sim.run_for(100ms);
  CHECK_EQ(probe(cluster, 0, "/livez"), "200 ok\n");
  CHECK(probe(cluster, 0, "/health?serializable=true").starts_with("200"));
  CHECK(probe(cluster, 0, "/health").starts_with("503"));
  CHECK(probe(cluster, 0, "/readyz").starts_with("503"));
  CHECK(probe(cluster, 0, "/metrics").ends_with("\netcd_server_has_leader 0\n"));
  cluster[1].start();
  REQUIRE(cluster.sim.run_until([&] { return cluster.all_ready(); }, 10s));
  CHECK_EQ(probe(cluster, 0, "/readyz"), "200 ok\n");
}

}  // namespace etcd
