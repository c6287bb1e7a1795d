// Leader changes and lists with more leases than one turn can handle, and requests that arrive in the middle of them.
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/base/hash.h"
#include "core/etcd/testing/test_cluster.h"
#include "core/etcd/testing/test_server.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;
using testing::TestCluster;
using testing::TestServer;
using Calls = std::deque<TestServer::Call>;

constexpr std::string_view kGrantPath = "/etcdserverpb.Lease/LeaseGrant";
constexpr std::string_view kRevokePath = "/etcdserverpb.Lease/LeaseRevoke";
constexpr std::string_view kTimeToLivePath = "/etcdserverpb.Lease/LeaseTimeToLive";
constexpr std::string_view kListPath = "/etcdserverpb.Lease/LeaseLeases";

template <typename Request>
void begin(rpc::Channel& channel, Calls& calls, std::string_view path, const Request& request) {
  calls.emplace_back();
  channel.unary(path, request.SerializeAsString(), {}, calls.back());
}
void begin_grant(rpc::Channel& channel, Calls& calls, std::int64_t id, std::int64_t ttl) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(id);
  request.set_ttl(ttl);
  begin(channel, calls, kGrantPath, request);
}
void begin_revoke(rpc::Channel& channel, Calls& calls, std::int64_t id) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(id);
  begin(channel, calls, kRevokePath, request);
}
void wait(io::sim::Simulation& sim, const Calls& calls) {
  const auto is_answered = [](const TestServer::Call& call) { return call.status.has_value(); };
  REQUIRE(sim.run_until([&] { return std::all_of(calls.begin(), calls.end(), is_answered); }, 60s));
  for (const TestServer::Call& call : calls) REQUIRE_EQ(call.status->message, "");
}
std::vector<std::int64_t> ids_of(const TestServer::Call& call) {
  etcdserverpb::LeaseLeasesResponse response;
  REQUIRE(response.ParseFromString(call.message));
  std::vector<std::int64_t> ids;
  for (const etcdserverpb::LeaseStatus& lease : response.leases()) ids.push_back(lease.id());
  return ids;
}
std::set<std::int64_t> set_of(const std::vector<std::int64_t>& ids) {
  std::set<std::int64_t> set(ids.begin(), ids.end());
  REQUIRE_EQ(set.size(), ids.size());
  return set;
}

struct ManyLeases {
  ManyLeases(int count, std::int64_t ttl, std::uint64_t step) : cluster(3) {
    for (const auto& member : cluster.members) member->config.tuning.walk_step_items = step;
    cluster.start();
    leader = cluster.leader();
    rpc::Channel channel(cluster.client.world(), cluster[leader].config.listen_client[0], rpc::ChannelOptions(), nullptr);
    for (int first = 1; first <= count; first += 500) {
      Calls calls;
      for (int i = first; i < first + 500 && i <= count; ++i) begin_grant(channel, calls, i, ttl);
      wait(cluster.sim, calls);
    }
  }
  // Returns just after the next member has become leader.
  void change_leader() {
    const std::size_t next = (leader + 1) % 3;
    etcdserverpb::MoveLeaderRequest request;
    request.set_targetid(cluster.id(next));
    REQUIRE(cluster.call<etcdserverpb::MoveLeaderResponse>(leader, "/etcdserverpb.Maintenance/MoveLeader", request).ok());
    leader = next;
  }
  std::vector<std::int64_t> list(std::size_t member) {
    rpc::Channel channel(cluster.client.world(), cluster[member].config.listen_client[0], rpc::ChannelOptions(), nullptr);
    Calls calls;
    begin(channel, calls, kListPath, etcdserverpb::LeaseLeasesRequest());
    wait(cluster.sim, calls);
    return ids_of(calls.front());
  }

  TestCluster cluster;
  std::size_t leader = 0;
};

// While leaders change twice and lists are made: the longest turn of any member.
base::Duration longest_turn_of_leases(int leases) {
  ManyLeases test(leases, 600, ServerConfig().tuning.walk_step_items);
  base::Duration longest{};
  const auto note = [&] {
    for (const auto& member : test.cluster.members) longest = std::max(longest, member->node.host().last_turn().spent());
    return false;
  };
  for (int i = 0; i < 2; ++i) {
    test.change_leader();
    rpc::Channel channel(test.cluster.client.world(), test.cluster[test.leader].config.listen_client[0], rpc::ChannelOptions(), nullptr);
    Calls calls;
    begin(channel, calls, kListPath, etcdserverpb::LeaseLeasesRequest());
    test.cluster.sim.run_until(note, 2s);
    wait(test.cluster.sim, calls);
    CHECK_EQ(set_of(ids_of(calls.front())).size(), leases);
  }
  return longest;
}

}  // namespace

TEST_CASE("no turn is longer when there are ten times as many leases") {
  const base::Duration few = longest_turn_of_leases(1'500);
  const base::Duration many = longest_turn_of_leases(15'000);
  CHECK_GT(few, 2ms);  // it takes more than one turn
  CHECK_LE(many, few + few / 10);
  CHECK_LT(many, io::kTurnMax);
}

TEST_CASE("in the middle of a promotion every request is answered, and no lease is lost") {
  constexpr int kCount = 300;
  ManyLeases test(kCount, 10, 1);
  for (const auto& member : test.cluster.members) member->node.faults().turn_cost = 1ms;  // it takes a third of a second
  test.change_leader();
  test.cluster.sim.run_for(50ms);
  rpc::Channel channel(test.cluster.client.world(), test.cluster[test.leader].config.listen_client[0], rpc::ChannelOptions(), nullptr);
  Calls calls;
  begin_grant(channel, calls, 1000, 10);
  begin_grant(channel, calls, -1000, 10);
  begin_revoke(channel, calls, 290);
  etcdserverpb::LeaseTimeToLiveRequest question;
  question.set_id(295);
  begin(channel, calls, kTimeToLivePath, question);
  wait(test.cluster.sim, calls);
  etcdserverpb::LeaseTimeToLiveResponse remaining;
  REQUIRE(remaining.ParseFromString(calls.back().message));
  CHECK_EQ(remaining.grantedttl(), 10);
  CHECK_GE(remaining.ttl(), 9);
  for (const auto& member : test.cluster.members) member->node.faults().turn_cost = 10us;
  test.cluster.sim.run_for(8s);
  CHECK_EQ(set_of(test.list(test.leader)).size(), kCount + 1);
  test.cluster.sim.run_for(6s);
  CHECK_EQ(test.list(test.leader).size(), 0);
}

// Property: whatever is granted and revoked while a list is made, it has the leases of one instant.
// Method: grants and revocations come in one order, and lists are asked for all the time; the model is the set after each of them.
TEST_CASE("a list that takes many turns has the leases of one instant") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    std::uint64_t draws = 0;
    const auto below = [&](std::uint64_t bound) { return base::mix64(seed, ++draws) % bound; };
    TestServer test;
    test.config.tuning.walk_step_items = 1 + below(3);
    test.start();
    Calls changes;
    Calls lists;
    std::set<std::int64_t> leases;
    std::vector<std::set<std::int64_t>> states = {leases};
    for (int i = 0; i < 300; ++i) {
      const auto id = static_cast<std::int64_t>(below(40)) - 20;
      if (id == 0) continue;
      if (leases.erase(id) > 0) {
        begin_revoke(*test.channel, changes, id);
      } else {
        begin_grant(*test.channel, changes, id, 600);
        leases.insert(id);
      }
      states.push_back(leases);
      if (below(4) == 0) begin(*test.channel, lists, kListPath, etcdserverpb::LeaseLeasesRequest());
      if (below(3) == 0) test.sim.run_for(std::chrono::microseconds(below(2000)));
    }
    wait(test.sim, changes);
    wait(test.sim, lists);
    std::size_t from = 0;  // a later request shows the same instant or a later one
    for (const TestServer::Call& list : lists) {
      const std::set<std::int64_t> found = set_of(ids_of(list));
      const auto state = std::find(states.begin() + static_cast<std::ptrdiff_t>(from), states.end(), found);
      REQUIRE(state != states.end());
      from = static_cast<std::size_t>(state - states.begin());
    }
  }
}

// Property: whatever is put and deleted while the keys of a lease are listed, the answer has those of one instant.
// Method: as above, with keys.
TEST_CASE("the keys of a lease that take many turns to list are those of one instant") {
  int asked = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    std::uint64_t draws = 0;
    const auto below = [&](std::uint64_t bound) { return base::mix64(seed, ++draws) % bound; };
    TestServer test;
    test.config.tuning.walk_step_items = 1 + below(3);
    test.start();
    Calls changes;
    Calls questions;
    begin_grant(*test.channel, changes, 7, 600);
    wait(test.sim, changes);
    std::set<std::string> keys;
    std::vector<std::set<std::string>> states = {keys};
    for (int i = 0; i < 300; ++i) {
      const std::string key = "k" + std::to_string(below(30));
      if (keys.erase(key) > 0) {
        etcdserverpb::DeleteRangeRequest request;
        request.set_key(key);
        begin(*test.channel, changes, "/etcdserverpb.KV/DeleteRange", request);
      } else {
        etcdserverpb::PutRequest request;
        request.set_key(key);
        request.set_lease(7);
        begin(*test.channel, changes, "/etcdserverpb.KV/Put", request);
        keys.insert(key);
      }
      states.push_back(keys);
      etcdserverpb::LeaseTimeToLiveRequest question;
      question.set_id(7);
      question.set_keys(true);
      if (below(4) == 0) begin(*test.channel, questions, kTimeToLivePath, question);
      if (below(3) == 0) test.sim.run_for(std::chrono::microseconds(below(2000)));
    }
    wait(test.sim, changes);
    wait(test.sim, questions);
    for (const TestServer::Call& call : questions) {
      ++asked;
      etcdserverpb::LeaseTimeToLiveResponse response;
      REQUIRE(response.ParseFromString(call.message));
      CHECK_EQ(response.grantedttl(), 600);
      const std::set<std::string> found(response.keys().begin(), response.keys().end());
      REQUIRE(std::find(states.begin(), states.end(), found) != states.end());
    }
  }
  CHECK_GT(asked, 500);
}

TEST_CASE("any member lists all keys of a lease without a long turn") {
  constexpr int kGroup = 60;
  TestCluster cluster(3);
  cluster.start();
  rpc::Channel channel(cluster.client.world(), cluster[0].config.listen_client[0], rpc::ChannelOptions(), nullptr);
  Calls calls;
  begin_grant(channel, calls, 7, 600);
  wait(cluster.sim, calls);
  constexpr int kRounds = 5;
  for (int round = 0; round < kRounds; ++round) {
    etcdserverpb::TxnRequest request;
    for (int i = 0; i < kGroup; ++i) {
      etcdserverpb::TxnRequest& nested = *request.add_success()->mutable_request_txn();
      for (int j = 0; j < kGroup; ++j) {
        etcdserverpb::PutRequest& put = *nested.add_success()->mutable_request_put();
        put.set_key(std::to_string((round * kGroup + i) * kGroup + j));
        put.set_lease(7);
      }
    }
    begin(channel, calls, "/etcdserverpb.KV/Txn", request);
    wait(cluster.sim, calls);
  }
  base::Duration longest{};
  for (std::size_t member = 0; member < 3; ++member) {
    rpc::Channel other(cluster.client.world(), cluster[member].config.listen_client[0], rpc::ChannelOptions(), nullptr);
    Calls questions;
    etcdserverpb::LeaseTimeToLiveRequest question;
    question.set_id(7);
    question.set_keys(true);
    begin(other, questions, kTimeToLivePath, question);
    const auto note = [&] {
      for (const auto& one : cluster.members) longest = std::max(longest, one->node.host().last_turn().spent());
      return questions.front().status.has_value();
    };
    cluster.sim.run_until(note, 10s);
    wait(cluster.sim, questions);
    etcdserverpb::LeaseTimeToLiveResponse response;
    REQUIRE(response.ParseFromString(questions.front().message));
    CHECK_EQ(response.keys_size(), kRounds * kGroup * kGroup);
    CHECK_NE(response.header().member_id(), 0);
    CHECK_GE(response.ttl(), 590);
  }
  CHECK_GT(longest, 2ms);  // it takes more than one turn
  CHECK_LT(longest, io::kTurnMax);
}

}  // namespace etcd
