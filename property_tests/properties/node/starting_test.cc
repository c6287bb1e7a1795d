// The flags that a member needs at its first start, and what clients see during that start.
#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/etcd/testing/test_changing.h"
#include "core/etcd/testing/test_names.h"

namespace etcd {

namespace {

using testing::Changing;
using testing::TestCluster;
using testing::TestMember;
using testing::TestNames;
using testing::TestServer;
using namespace std::chrono_literals;

void start_with_names(TestMember& member, TestNames& names) {
  member.server = std::make_unique<Server>(member.node.world(), member.config, member, &names);
  member.server->start();
}

std::vector<std::string> listed_urls(TestCluster& cluster, std::size_t at, const std::string& name) {
  const auto list =
      cluster.call<etcdserverpb::MemberListResponse>(at, "/etcdserverpb.Cluster/MemberList", etcdserverpb::MemberListRequest());
  for (const etcdserverpb::Member& member : list.body.members()) {
    if (member.name() == name) return {member.peerurls().begin(), member.peerurls().end()};
  }
  return {};
}

}  // namespace

TEST_CASE("a new cluster may have a host name where its member advertises the address") {
  for (const bool is_known : {true, false}) {
    CAPTURE(is_known);
    TestCluster cluster(1);
    TestMember& member = cluster[0];
    TestNames names(member.node.world());
    names.addresses["10.0.0.1"] = {"10.0.0.1"};
    member.config.initial_advertise_peer_urls = {"http://10.0.0.1:2380"};
    start_with_names(member, names);
    cluster.sim.run_for(3s);
    CHECK_FALSE(member.ready);
    if (is_known) names.addresses["m1"] = {"10.0.0.1"};
    REQUIRE(cluster.sim.run_until([&] { return member.ready || member.failure; }, 60s));
    REQUIRE_EQ(member.ready, is_known);
    if (is_known) {
      CHECK_EQ(listed_urls(cluster, 0, "m1"), std::vector<std::string>{"http://m1:2380"});
    } else {
      CHECK_EQ(member.failure->detail,
               "--initial-cluster has other URLs for \"m1\" (http://m1:2380) than --initial-advertise-peer-urls (http://10.0.0.1:2380)");
    }
  }
}

TEST_CASE("URLs that cannot match are rejected immediately") {
  TestCluster cluster(1);
  cluster[0].config.initial_advertise_peer_urls.push_back("http://m1:2381");
  TestNames names(cluster[0].node.world());
  start_with_names(cluster[0], names);
  REQUIRE(cluster.sim.run_until([&] { return cluster[0].failure.has_value(); }, 1s));
  CHECK_EQ(names.look_ups, 0);
}

TEST_CASE("a member may join with an address where the cluster has host names") {
  Changing cluster(1);
  cluster.begin();
  REQUIRE(cluster.add(0, "m2").ok());
  TestMember& joining = cluster.prepare(0, "m2");
  TestNames names(joining.node.world());
  for (const std::string host : {"m1", "m2"}) names.addresses[host] = names.addresses["address-of-" + host] = {host};
  // By name it still finds the others: the simulated network knows no other way.
  joining.config.initial_cluster = {{"m1", {"http://m1:2380"}}, {"m2", {"http://address-of-m2:2380"}}};
  start_with_names(joining, names);
  REQUIRE(cluster.sim.run_until([&] { return joining.ready || joining.failure; }, 30s));
  REQUIRE_MESSAGE(joining.ready, joining.failure->detail);
  CHECK_EQ(listed_urls(cluster, 0, "m2"), std::vector<std::string>{"http://m2:2380"});
}

TEST_CASE("a joining member need not repeat its advertised peer URLs") {
  Changing cluster(1);
  cluster.begin();
  REQUIRE(cluster.add(0, "m2").ok());
  TestMember& joining = cluster.prepare(0, "m2");
  joining.config.initial_advertise_peer_urls = {"http://m1:2380"};  // as a default can be: that of the other member
  cluster.start(joining);
  CHECK(cluster.put(1, "k", "v").ok());
  CHECK_EQ(listed_urls(cluster, 0, "m1"), std::vector<std::string>{"http://m1:2380"});
  CHECK_EQ(listed_urls(cluster, 0, "m2"), std::vector<std::string>{"http://m2:2380"});
  // It must not restart as a new member, whatever its flags claim.
  joining.crash(io::sim::CrashKind::process_kill);
  ServerConfig config = joining.config;
  config.listen_client = {{"m3", 2379}};
  config.listen_peer = {{"m3", 2380}};
  TestMember without_data(cluster.sim.add_node("m3"), config);
  without_data.start();
  REQUIRE(cluster.sim.run_until([&] { return without_data.failure.has_value(); }, 60s));
  CHECK_MESSAGE(without_data.failure->detail.find("has already been bootstrapped") != std::string::npos, without_data.failure->detail);
  without_data.crash(io::sim::CrashKind::process_kill);
}

TEST_CASE("clients that come while a member starts wait until it serves") {
  TestCluster cluster(3);
  cluster[0].start();
  cluster.sim.run_for(1s);
  std::vector<std::unique_ptr<rpc::Channel>> channels;
  std::vector<std::unique_ptr<TestServer::Call>> calls;
  for (int i = 0; i < 3; ++i) {
    channels.push_back(
        std::make_unique<rpc::Channel>(cluster.client.world(), cluster[0].config.listen_client[0], rpc::ChannelOptions(), nullptr));
    calls.push_back(std::make_unique<TestServer::Call>());
    channels.back()->unary("/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest().SerializeAsString(), {}, *calls.back());
  }
  cluster.sim.run_for(1s);
  for (const auto& call : calls) CHECK_FALSE(call->status.has_value());
  CHECK_FALSE(cluster[0].ready);
  cluster[1].start();
  REQUIRE(cluster.sim.run_until([&] { return calls[0]->status && calls[1]->status && calls[2]->status; }, 10s));
  for (const auto& call : calls) CHECK_MESSAGE(call->status->code == rpc::StatusCode::ok, call->status->message);
}

TEST_CASE("the largest request that validate() allows reaches every member") {
  TestCluster cluster(3);
  for (const std::unique_ptr<TestMember>& member : cluster.members) {
    member->config.tuning.peer.message_bytes_max = 300'000;
    member->config.max_request_bytes = 300'001;
    REQUIRE_FALSE(validate(member->config));
    member->config.max_request_bytes = 300'000 - 65'536;
    REQUIRE(validate(member->config));
  }
  cluster.start();
  for (std::size_t at = 0; at < 3; ++at) {  // at a follower it travels to the leader, too
    const std::string key = "k" + std::to_string(at);
    const std::string value(300'000 - 65'536 - 100, 'v');
    REQUIRE(cluster.put(at, key, value).ok());
    for (std::size_t other = 0; other < 3; ++other) CHECK_EQ(cluster.get(other, key), value);
  }
}

TEST_CASE("a client port in use is reported before anything is written") {
  TestServer test;
  struct Nobody final : io::ListenHandler {
    void on_accept(std::unique_ptr<io::Stream>) override {}
  } nobody;
  auto taken = test.member.world().network.listen({"m1", 2379}, nobody);
  REQUIRE(taken.has_value());
  test.begin();
  REQUIRE(test.sim.run_until([&] { return test.failure.has_value(); }, 10s));
  CHECK(test.failure->detail.find("address already in use") != std::string::npos);
  CHECK_EQ(test.member.world().disk.list("")->size(), 0);
  test.stop();
}

}  // namespace etcd
