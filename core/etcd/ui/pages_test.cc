// Tests the responses and the access control of the endpoints under /ui/.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "core/etcd/testing/test_auth.h"
#include "core/etcd/ui/group_sizes.h"
#include "core/etcd/ui/history.h"
#include "core/rpc/base64.h"
#include "io/sim/test_programs.h"

namespace etcd {

using namespace etcd::testing;

namespace {

struct UiResponse {
  std::string status;
  nlohmann::json body;
};

UiResponse fetch_ui(TestServer& server, std::string_view path, std::string_view token = {}, const std::string& method = "GET") {
  io::sim::testing::TestPeer peer;
  peer.stream = server.client.world().network.connect(server.config.listen_client[0], peer);
  peer.send(method + " " + std::string(path) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" +
            (token.empty() ? "" : "Authorization: " + std::string(token) + "\r\n") + "\r\n");
  REQUIRE(server.sim.run_until([&] { return peer.finished || peer.closed; }, 60s));
  const std::size_t body = peer.received.find("\r\n\r\n");
  REQUIRE_NE(body, std::string::npos);
  return {peer.received.substr(9, 3), nlohmann::json::parse(peer.received.substr(body + 4), nullptr, false)};
}

// Returns the prefix group with this name, or null.
nlohmann::json group_of(const nlohmann::json& page, std::string_view name) {
  for (const nlohmann::json& group : page["groups"]) {
    if (group["name"] == rpc::base64_encode(name)) return group;
  }
  return {};
}

}  // namespace

TEST_CASE("/ui is read-only") {
  TestServer server;
  server.start();
  CHECK_EQ(fetch_ui(server, "/ui").status, "200");
  CHECK_EQ(fetch_ui(server, "/ui", {}, "DELETE").status, "405");
}

TEST_CASE("/ui/figures returns the last hour of samples and no more") {
  TestServer server;
  server.start();
  CHECK(fetch_ui(server, "/ui/figures").body["history"]["writes"].empty());
  for (int at = 0; at < 5; ++at) REQUIRE(server.put("k", "v").ok());
  REQUIRE(server.get("k").ok());
  server.sim.run_for(30s);
  const nlohmann::json page = fetch_ui(server, "/ui/figures").body;
  CHECK_EQ(page["has_leader"], true);
  const nlohmann::json& history = page["history"];
  std::uint64_t writes = 0;
  std::uint64_t reads = 0;
  for (const nlohmann::json& one : history["writes"]) writes += one.get<std::uint64_t>();
  for (const nlohmann::json& one : history["reads"]) reads += one.get<std::uint64_t>();
  CHECK_EQ(writes, 5);
  CHECK_EQ(reads, 1);
  CHECK_EQ(history["milliseconds"][0], 2000);
  CHECK_EQ(history["milliseconds"][1], 10'000);
  CHECK(history["half_of_requests_us"].back().is_null());  // no requests in that interval
  CHECK(history["store_bytes"].back().get<std::uint64_t>() > 0);
  for (const char* const drawn :
       {"milliseconds_ago", "milliseconds", "writes", "reads", "half_of_requests_us", "most_requests_us", "half_of_syncs_us",
        "most_syncs_us", "leader_changes", "store_bytes", "memory_bytes", "watchers", "slow_watchers"}) {
    CHECK_MESSAGE(history.contains(drawn), drawn);
  }
  for (const nlohmann::json& column : history) CHECK_EQ(column.size(), history["writes"].size());
  server.sim.run_for(2h);
  CHECK_EQ(fetch_ui(server, "/ui/figures").body["history"]["writes"].size(), History::kSamplesMax);
}

TEST_CASE("percentiles are interpolated within a bucket") {
  io::Histogram histogram(io::Histogram::Bounds{1ms, 4});
  Durations none;
  none.add(histogram);
  CHECK_FALSE(none.percentile(50));
  for (int at = 0; at < 90; ++at) histogram.add(500us);
  for (int at = 0; at < 10; ++at) histogram.add(3ms);
  Durations some;
  some.add(histogram);
  CHECK_EQ(some.percentile(45), 500);
  CHECK_EQ(some.percentile(90), 1000);
  CHECK_EQ(some.percentile(95), 3000);
  CHECK_EQ(some.percentile(100), 4000);
  histogram.add(1min);
  Durations later;
  later.add(histogram);
  CHECK_EQ(later.since(some).percentile(50), 8000);  // above all bounds
}

TEST_CASE("/ui/load lists the steps of slow requests, and shows their keys only to root") {
  TestAuth auth;
  auth.server.start();
  auth.add_user_who_may(authpb::Permission::READ, "alice", "/a/", "/a0");
  const std::string root = auth.enable();
  const std::string alice = auth.log_in("alice");
  for (int at = 0; at < 300; ++at) REQUIRE_EQ(auth.put(root, at % 2 == 0 ? "/a/1" : "/b/1"), "OK");
  CHECK_EQ(fetch_ui(auth.server, "/ui/load").status, "400");
  CHECK_EQ(fetch_ui(auth.server, "/ui/load", "nonsense").status, "401");
  const nlohmann::json all = fetch_ui(auth.server, "/ui/load", root).body;
  CHECK(all["is_root"] == true);
  REQUIRE_FALSE(all["slowest"].empty());
  const nlohmann::json& slowest = all["slowest"].front();
  CHECK(slowest["content"].get<std::string>().find("key:\"/") == 0);
  CHECK_EQ(slowest["method"], "Put");
  CHECK(slowest["steps"].get<std::string>().find("synced ") != std::string::npos);
  CHECK_FALSE(group_of(all, "/a/").is_null());
  CHECK_FALSE(group_of(all, "/b/").is_null());

  const nlohmann::json some = fetch_ui(auth.server, "/ui/load", alice).body;
  CHECK(some["is_root"] == false);
  CHECK_EQ(some["slowest"].size(), all["slowest"].size());
  for (const nlohmann::json& one : some["slowest"]) CHECK_EQ(one["content"], "");
  CHECK_FALSE(group_of(some, "/a/").is_null());
  CHECK(group_of(some, "/b/").is_null());
}

TEST_CASE("/ui/sizes requires read permission for the whole prefix") {
  TestAuth auth;
  auth.server.start();
  auth.add_user_who_may(authpb::Permission::READ, "alice", "/a/", "/a0");
  const std::string root = auth.enable();
  const std::string alice = auth.log_in("alice");
  for (int at = 0; at < 300; ++at) REQUIRE_EQ(auth.put(root, "/a/" + std::to_string(at)), "OK");
  REQUIRE_EQ(auth.put(root, "/b/x/1"), "OK");
  const nlohmann::json all = fetch_ui(auth.server, "/ui/sizes", root).body;
  CHECK_EQ(all["keys"], 301);
  CHECK_EQ(group_of(all, "/a/")["keys"], 300);
  CHECK_EQ(group_of(all, "/b/x/")["keys"], 1);
  CHECK(group_of(all, "/b/x/")["bytes"].get<int>() > 7);
  CHECK_EQ(fetch_ui(auth.server, "/ui/sizes", alice).status, "403");
  CHECK_EQ(fetch_ui(auth.server, "/ui/sizes").status, "400");
  CHECK_EQ(fetch_ui(auth.server, "/ui/sizes?prefix=%2Fa%2F", alice).body["keys"], 300);
  CHECK_EQ(fetch_ui(auth.server, "/ui/sizes?prefix=%2Fb", root).body["keys"], 1);
}

TEST_CASE("without the JSON gateway, no endpoint reveals keys") {
  TestServer server;
  server.config.has_json_gateway = false;
  server.start();
  CHECK_EQ(fetch_ui(server, "/ui/figures").status, "200");
  CHECK_EQ(fetch_ui(server, "/ui/load").status, "404");
  CHECK_EQ(fetch_ui(server, "/ui/sizes").status, "404");
}

TEST_CASE("GroupSizes keeps the groups with the most keys and the most bytes") {
  GroupSizes sizes;
  for (int at = 10'000; at < 20'000; ++at) {
    const std::string name = "/" + std::to_string(at) + "/";
    if (at == 12'345) sizes.add(name + "large", 1'000'000);
    for (int key = 0; key < (at == 15'000 ? 50 : 1); ++key) sizes.add(name + std::to_string(1000 + key), 10);
  }
  CHECK_EQ(sizes.total().keys, 10'050);
  const std::vector<GroupSizes::Group>& groups = sizes.finish()[0];
  CHECK_EQ(groups.size(), 2 * GroupSizes::kGroupsMax);
  const auto size_of = [&groups](std::string_view name) {
    const auto found = std::find_if(groups.begin(), groups.end(), [name](const GroupSizes::Group& group) { return group.name == name; });
    return found == groups.end() ? GroupSizes::Size() : found->size;
  };
  CHECK_EQ(size_of("/12345/").bytes, 1'000'010);
  CHECK_EQ(size_of("/15000/").keys, 50);
}

}  // namespace etcd
