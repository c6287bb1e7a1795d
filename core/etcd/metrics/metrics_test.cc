// The output of /metrics.
#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/cluster.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_server.h"
#include "core/node/metrics/metrics_text.h"
#include "core/node/metrics/process_stats.h"
#include "io/sim/test_programs.h"

namespace etcd {

using namespace etcd::testing;

TEST_CASE("numbers have the form that Go gives them") {
  struct Case {
    double value;
    std::string_view text;
  };
  const Case cases[] = {{0, "0"},
                        {2, "2"},
                        {-1, "-1"},
                        {0.001, "0.001"},
                        {0.0001, "0.0001"},
                        {0.00001, "1e-05"},
                        {8.192, "8.192"},
                        {0.1, "0.1"},
                        {999999, "999999"},
                        {1e6, "1e+06"},
                        {2147483648, "2.147483648e+09"},
                        {1 / 0.0, "+Inf"}};
  for (const Case& c : cases) CHECK_EQ(node::MetricsText::number(c.value), c.text);
}

TEST_CASE("a summary ends with its sum and its count") {
  node::MetricsText text;
  text.add(node::MetricsText::Kind::summary, "a", "What it is.", 1, {{"quantile", "0.5"}});
  text.end_summary("a", 7, 3);
  CHECK_EQ(text.take(), "# HELP a What it is.\n# TYPE a summary\na{quantile=\"0.5\"} 1\na_sum 7\na_count 3\n");
}

TEST_CASE("families come by name, each with its help once, and histograms add up") {
  node::MetricsText text;
  text.gauge("b", "What it is.", 1, {{"a", "x\"\\\n"}, {"b", "y"}});
  text.gauge("b", "What it is.", 2);
  io::Histogram times(io::Histogram::Bounds{1ms, 14});
  times.add(1ms);
  times.add(3ms);
  times.add(100s);
  text.times("a_seconds", "Times.", times);
  text.times("c_milliseconds", "The same.", times, 1ms, {{"d", "e"}});
  const std::string page = text.take();
  CHECK(page.starts_with(
      "# HELP a_seconds Times.\n# TYPE a_seconds histogram\na_seconds_bucket{le=\"0.001\"} 1\na_seconds_bucket{le=\"0.002\"} 1\n"
      "a_seconds_bucket{le=\"0.004\"} 2\n"));
  CHECK_NE(page.find("a_seconds_bucket{le=\"8.192\"} 2\na_seconds_bucket{le=\"+Inf\"} 3\na_seconds_sum 100.004\na_seconds_count 3\n"
                     "# HELP b What it is.\n# TYPE b gauge\nb{a=\"x\\\"\\\\\\n\",b=\"y\"} 1\nb 2\n"),
           std::string::npos);
  CHECK_NE(page.find("c_milliseconds_bucket{d=\"e\",le=\"8192\"} 2\n"), std::string::npos);
  CHECK(page.ends_with("c_milliseconds_sum{d=\"e\"} 100004\nc_milliseconds_count{d=\"e\"} 3\n"));
}

namespace {

// The server's response to a request for this path.
std::string page_at(TestServer& server, std::string_view path) {
  io::sim::testing::TestPeer peer;
  peer.stream = server.client.world().network.connect(server.config.listen_client[0], peer);
  peer.send("GET " + std::string(path) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  REQUIRE(server.sim.run_until([&] { return peer.finished || peer.closed; }, 30s));
  return peer.received;
}

// Whether a sample starts with this text.
bool has_sample(const std::string& page, std::string_view sample) { return page.find("\n" + std::string(sample)) != std::string::npos; }

class FewDescriptors final : public node::ProcessMonitor {
 public:
  explicit FewDescriptors(io::sim::Node& node) : node_(node) {}
  node::ProcessStats read_stats() override {
    ++looks;
    is_off_loop = is_off_loop && node_.host().is_in_job();
    node::ProcessStats figures;
    figures.descriptors = used;
    figures.descriptors_max = 100;
    return figures;
  }
  node::Release release() const override { return {"1.2.3", "1234abcd"}; }
  std::uint64_t used = 79;
  std::uint64_t looks = 0;
  bool is_off_loop = true;

 private:
  io::sim::Node& node_;
};

}  // namespace

TEST_CASE("the metrics count client requests and log entries") {
  TestServer server;
  server.start();
  REQUIRE(server.put("a", "1").ok());
  REQUIRE(server.put("b", "2").ok());
  REQUIRE(server.erase("a", "c").ok());
  CHECK_FALSE(server.get("").ok());
  REQUIRE(server.get("b").ok());
  CHECK_NE(page_at(server, "/health").find("true"), std::string::npos);
  CHECK_NE(page_at(server, "/readyz").find("ok"), std::string::npos);
  const std::string page = page_at(server, "/metrics");
  for (
      const std::string_view sample : {
          "etcd_server_has_leader 1\n",
          "etcd_server_is_leader 1\n",
          "etcd_server_leader_changes_seen_total 1\n",
          "etcd_server_version{server_version=\"3.7.1\"} 1\n",
          "etcd_cluster_version{cluster_version=\"3.7\"} 1\n",
          "etcd_mvcc_put_total 2\n",
          "etcd_mvcc_delete_total 1\n",
          "etcd_mvcc_range_total 1\n",
          "etcd_mvcc_txn_total 0\n",
          "etcd_debugging_mvcc_total_put_size_in_bytes 4\n",
          "etcd_debugging_mvcc_current_revision 4\n",
          "etcd_server_quota_backend_bytes 2.147483648e+09\n",
          "# TYPE etcd_disk_wal_fsync_duration_seconds histogram\n",
          "etcd_server_client_requests_total{client_api_version=\"unknown\",type=\"unary\"} 5\n",
          "etcd_server_request_duration_seconds_count{success=\"true\",type=\"Put\"} 2\n",
          "etcd_server_request_duration_seconds_count{success=\"true\",type=\"Range\"} 1\n",
          "etcd_server_apply_duration_seconds_count{op=\"DeleteRange\",success=\"true\",version=\"v3\"} 1\n",
          "etcd_server_range_duration_seconds_count{success=\"true\"} 1\n",
          "etcd_server_health_success 1\n",
          "etcd_server_healthcheck{name=\"linearizable_read\",type=\"readyz\"} 1\n",
          "etcd_server_healthchecks_total{name=\"data_corruption\",status=\"success\",type=\"readyz\"} 1\n",
          "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 2\n",
          "grpc_server_handled_total{grpc_code=\"InvalidArgument\",grpc_method=\"Range\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n",
          "grpc_server_started_total{grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 0\n",
          "grpc_server_msg_received_total{grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 2\n",
          "grpc_server_msg_sent_total{grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 2\n",
          "grpc_server_msg_sent_total{grpc_method=\"Range\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 2\n",
          "lockstep_log_unsynced_entries 0\n",
          "lockstep_store_cleared_revision 0\n",
      }) {
    CAPTURE(sample);
    CHECK(has_sample(page, sample));
  }
  CHECK_NE(page.find("Content-Type: text/plain; version=0.0.4; charset=utf-8; escaping=underscores"), std::string::npos);
  CHECK_FALSE(has_sample(page, "grpc_server_handling_seconds"));
  CHECK_FALSE(has_sample(page, "process_open_fds"));
}

TEST_CASE("the metrics of the store follow deletes, a compaction and a restart") {
  TestServer server;
  server.start();
  const auto has = [&server](const std::string& sample) { return has_sample(server.server->metrics(), sample + "\n"); };
  CHECK(has("etcd_debugging_mvcc_compact_revision -1"));
  for (const char* const key : {"a", "a", "b", "c", "d"}) REQUIRE(server.put(key, "1").ok());
  REQUIRE(server.erase("a", "d").ok());
  CHECK(has("etcd_debugging_mvcc_keys_total 1"));
  REQUIRE(server.put("a", "2").ok());
  CHECK(has("etcd_debugging_mvcc_keys_total 2"));

  etcdserverpb::CompactionRequest compaction;
  compaction.set_revision(5);
  compaction.set_physical(true);
  REQUIRE(server.call<etcdserverpb::CompactionResponse>("/etcdserverpb.KV/Compact", compaction).ok());
  CHECK(has("etcd_debugging_mvcc_keys_total 2"));
  CHECK(has("etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count 1"));
  CHECK(has("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count 1"));

  server.sim.run_for(10s);
  server.stop();
  server.start();
  server.sim.run_for(10s);
  CHECK(has("etcd_debugging_mvcc_keys_total 2"));
  CHECK(has("etcd_debugging_mvcc_compact_revision 5"));
  CHECK(has("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count 1"));  // the restart adds none
  const auto status = server.call<etcdserverpb::StatusResponse>("/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest()).body;
  CHECK(has("etcd_mvcc_db_total_size_in_bytes " + std::to_string(status.dbsize())));
  CHECK(has("etcd_mvcc_db_total_size_in_use_in_bytes " + std::to_string(status.dbsizeinuse())));
}

TEST_CASE("known peers are all members, and 0 for removed ones") {
  TestCluster cluster(3);
  cluster.start();
  cluster.sim.run_for(10s);
  const std::size_t leader = cluster.leader();
  const std::uint64_t self = cluster.id(leader);
  const std::uint64_t other = cluster.id((leader + 1) % 3);
  const auto has = [&](const std::string& sample) { return has_sample(cluster[leader].server->metrics(), sample); };
  const auto labels = [self](std::uint64_t remote) {
    return "{Local=\"" + to_text(base::MemberId(self)) + "\",Remote=\"" + to_text(base::MemberId(remote)) + "\"}";
  };
  CHECK(has("etcd_network_known_peers" + labels(self) + " 1\n"));
  CHECK(has("etcd_network_known_peers" + labels(other) + " 1\n"));
  CHECK_FALSE(has("etcd_network_active_peers" + labels(self)));

  etcdserverpb::MemberRemoveRequest removal;
  removal.set_id(other);
  REQUIRE(cluster.call<etcdserverpb::MemberRemoveResponse>(leader, "/etcdserverpb.Cluster/MemberRemove", removal).ok());
  cluster.sim.run_for(1s);
  CHECK(has("etcd_network_known_peers" + labels(other) + " 0\n"));

  etcdserverpb::MemberPromoteRequest promotion;
  for (const std::uint64_t id : {self, other}) {
    promotion.set_id(id);
    CHECK_FALSE(cluster.call<etcdserverpb::MemberPromoteResponse>(leader, "/etcdserverpb.Cluster/MemberPromote", promotion).ok());
  }
  CHECK(has("etcd_server_learner_promote_failures{Reason=\"membership: can only promote a learner member\"} 1\n"));
  CHECK(has("etcd_server_learner_promote_failures{Reason=\"membership: ID not found\"} 1\n"));
}

TEST_CASE("the end of a client's stream counts as a received message") {
  TestServer server;
  server.start();
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(1);
  REQUIRE(server.call<etcdserverpb::LeaseKeepAliveResponse>("/etcdserverpb.Lease/LeaseKeepAlive", request).ok());
  CHECK(has_sample(server.server->metrics(),
                   "grpc_server_msg_received_total{grpc_method=\"LeaseKeepAlive\",grpc_service=\"etcdserverpb.Lease\","
                   "grpc_type=\"bidi_stream\"} 2\n"));
}

TEST_CASE("refused entries and slow ones are counted separately") {
  TestServer server;
  server.config.times_calls = true;
  server.config.warning_apply_duration = base::Duration(-1);  // everything counts as slow
  server.start();
  etcdserverpb::PutRequest request;
  request.set_key("a");
  request.set_lease(5);  // was never granted
  CHECK_FALSE(server.call<etcdserverpb::PutResponse>("/etcdserverpb.KV/Put", request).ok());
  const std::string page = page_at(server, "/metrics");
  CHECK(has_sample(page, "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"false\",version=\"v3\"} 1\n"));
  CHECK(has_sample(page, "etcd_server_request_duration_seconds_count{success=\"true\",type=\"Put\"} 1\n"));
  CHECK_FALSE(has_sample(page, "etcd_server_slow_apply_total 0\n"));
  CHECK(
      has_sample(page, "grpc_server_handling_seconds_count{grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1\n"));
}

TEST_CASE("the process is sampled off the loop, once for all waiting requests") {
  TestServer server;
  const auto watch = std::make_shared<FewDescriptors>(server.member);
  server.config.process = watch;
  server.start();
  const std::uint64_t before = watch->looks;
  std::vector<io::sim::testing::TestPeer> peers(10);
  for (io::sim::testing::TestPeer& peer : peers) {
    peer.stream = server.client.world().network.connect(server.config.listen_client[0], peer);
    peer.send("GET /metrics HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  }
  const auto is_answered = [](const io::sim::testing::TestPeer& peer) { return peer.finished || peer.closed; };
  REQUIRE(server.sim.run_until([&] { return std::all_of(peers.begin(), peers.end(), is_answered); }, 30s));
  for (const io::sim::testing::TestPeer& peer : peers) {
    CHECK(has_sample(peer.received, "process_open_fds 79\n"));
    CHECK(has_sample(peer.received, "os_fd_limit 100\n"));
    CHECK(has_sample(peer.received, "lockstep_build_info{commit=\"1234abcd\",version=\"1.2.3\"} 1\n"));
  }
  CHECK(watch->is_off_loop);
  CHECK_GT(watch->looks, before);
  CHECK_LE(watch->looks, before + 10);
}

TEST_CASE("a warning is logged when descriptors run short") {
  TestServer server;
  const auto watch = std::make_shared<FewDescriptors>(server.member);
  server.config.process = watch;
  server.start();
  const auto warnings = [&] {
    return std::count_if(server.member.observation().log.begin(), server.member.observation().log.end(), [](const io::sim::LogLine& line) {
      return line.text.find("80% of file descriptors are used used=80") != std::string::npos;
    });
  };
  server.sim.run_for(3min);
  CHECK_EQ(warnings(), 0);
  watch->used = 80;
  server.sim.run_for(5min);
  CHECK_EQ(warnings(), 1);
  server.sim.run_for(10min);
  CHECK_EQ(warnings(), 2);
}

}  // namespace etcd
