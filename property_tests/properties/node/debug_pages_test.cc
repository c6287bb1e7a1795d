// Pages below /debug/.
#include <doctest/doctest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "core/etcd/testing/test_auth.h"
#include "core/node/debug/process_tools.h"
#include "io/sim/test_programs.h"

namespace etcd {

using namespace etcd::testing;

namespace {

struct FakeTools final : node::ProcessTools {
  io::Level log_level() const override { return level; }
  void set_log_level(io::Level to) override { level = to; }
  std::vector<std::string> command_line() const override { return {"lockstepd", "--name=a"}; }
  std::uint64_t heap_bytes() const override { return 4096; }
  std::string turn_lengths() const override { return "128us:1"; }
  base::Status begin_profile() override {
    if (is_noting) return base::fail(base::Code::overloaded, "cpu profiling already in use");
    is_noting = true;
    return {};
  }
  std::string end_profile(ProfileForm form) override {
    is_noting = false;
    ++profiles;
    return form == ProfileForm::pprof ? "pprof" : "folded";
  }

  io::Level level = io::Level::info;
  bool is_noting = false;
  int profiles = 0;
};

struct PageCall {
  PageCall(TestServer& asked, std::string_view method, std::string_view target, std::string_view token = {}, std::string_view body = {})
      : server(asked) {
    peer.stream = server.client.world().network.connect(server.config.listen_client[0], peer);
    peer.send(std::string(method) + " " + std::string(target) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" +
              (token.empty() ? "" : "Authorization: " + std::string(token) + "\r\n") + "Content-Length: " + std::to_string(body.size()) +
              "\r\n\r\n" + std::string(body));
  }
  std::string answer() {
    REQUIRE(server.sim.run_until([&] { return peer.finished || peer.closed; }, 60s));
    const std::size_t body = peer.received.find("\r\n\r\n");
    REQUIRE_NE(body, std::string::npos);
    return peer.received.substr(9, 4) + peer.received.substr(body + 4);
  }

  TestServer& server;
  io::sim::testing::TestPeer peer;
};

}  // namespace

TEST_CASE("the figures have etcd's names") {
  TestServer server;
  server.config.tools = std::make_shared<FakeTools>();
  server.start();
  const std::string answer = PageCall(server, "GET", "/debug/vars").answer();
  REQUIRE(answer.starts_with("200 "));
  const nlohmann::json page = nlohmann::json::parse(answer.substr(4));
  CHECK(page["cmdline"] == nlohmann::json({"lockstepd", "--name=a"}));
  CHECK(page["memstats"]["HeapAlloc"] == 4096);
  CHECK(page.contains("file_descriptor_limit"));
  const nlohmann::json& raft = page["raft.status"];
  CHECK(raft["raftState"] == "StateLeader");
  CHECK(raft["lead"] == raft["id"]);
  CHECK(raft["vote"] == raft["id"]);
  CHECK(raft["commit"] == raft["applied"]);
  CHECK(raft["progress"][raft["id"].get<std::string>()]["match"] == raft["commit"]);
  CHECK(PageCall(server, "POST", "/debug/vars").answer().starts_with("405 "));
}

TEST_CASE("only root can change the log level, and only while authentication is enabled") {
  TestAuth auth;
  const auto tools = std::make_shared<FakeTools>();
  auth.server.config.tools = tools;
  auth.server.start();
  const std::string debug = R"({"level":"debug"})";
  CHECK(PageCall(auth.server, "PUT", "/debug/log-level", "", debug)
            .answer()
            .starts_with("403 only root may do this, and authentication is off"));
  REQUIRE(auth.add_user({}, "alice") == "OK");
  const std::string root = auth.enable();
  const std::string alice = auth.log_in("alice");
  CHECK(PageCall(auth.server, "PUT", "/debug/log-level", "", debug).answer().starts_with("403 "));
  CHECK(PageCall(auth.server, "PUT", "/debug/log-level", "nonsense", debug).answer().starts_with("403 "));
  CHECK(PageCall(auth.server, "PUT", "/debug/log-level", alice, debug).answer().starts_with("403 "));
  CHECK(PageCall(auth.server, "GET", "/debug/log-level", alice).answer().starts_with("403 "));
  CHECK(tools->level == io::Level::info);
  CHECK(PageCall(auth.server, "GET", "/debug/log-level", root).answer() == "200 {\"level\":\"info\"}\n");
  CHECK(PageCall(auth.server, "PUT", "/debug/log-level", root, debug).answer() == "200 {\"level\":\"debug\"}\n");
  CHECK(tools->level == io::Level::debug);
  for (const std::string_view body : {"", "debug", "[]", "{}", R"({"level":7})", R"({"level":"loud"})"}) {
    CAPTURE(body);
    CHECK(PageCall(auth.server, "PUT", "/debug/log-level", root, body).answer().starts_with("400 "));
  }
  CHECK(tools->level == io::Level::debug);
  CHECK(PageCall(auth.server, "POST", "/debug/log-level", root, debug).answer().starts_with("405 "));
}

TEST_CASE("profiles are there if they were asked for, one at a time") {
  TestServer server;
  const auto tools = std::make_shared<FakeTools>();
  server.config.tools = tools;
  SUBCASE("without the flag there are none") {
    server.start();
    CHECK(PageCall(server, "GET", "/debug/pprof/profile?seconds=1").answer().starts_with("404 "));
  }
  SUBCASE("with it") {
    server.config.has_profiles = true;
    server.start();
    CHECK(PageCall(server, "GET", "/debug/pprof/").answer().starts_with("200 <html>"));
    CHECK(PageCall(server, "GET", "/debug/pprof/heap").answer().starts_with("404 Unknown profile"));
    CHECK(PageCall(server, "GET", "/debug/pprof/cmdline").answer() == std::string("200 lockstepd\0--name=a", 22));
    for (const std::string_view seconds : {"0", "x", "-1", "301", "9999999999999"}) {
      CHECK(PageCall(server, "GET", "/debug/pprof/profile?seconds=" + std::string(seconds)).answer().starts_with("400 "));
    }
    PageCall first(server, "GET", "/debug/pprof/profile?seconds=2");
    server.sim.run_for(1s);
    CHECK(PageCall(server, "GET", "/debug/pprof/profile?seconds=1")
              .answer()
              .starts_with("500 Could not enable CPU profiling: cpu profiling already in use"));
    CHECK(first.answer() == "200 pprof");
    CHECK_NE(first.peer.received.find("Content-Type: application/octet-stream\r\n"), std::string::npos);
    CHECK(PageCall(server, "POST", "/debug/pprof/profile?seconds=1").answer().starts_with("405 "));
    CHECK(PageCall(server, "GET", "/debug/pprof/profile?seconds=1&debug=1").answer() == "200 folded");
    {
      PageCall impatient(server, "GET", "/debug/pprof/profile?seconds=5");
      server.sim.run_for(1s);
      CHECK(tools->is_noting);
    }
    server.sim.run_for(10s);
    CHECK_FALSE(tools->is_noting);
    CHECK(tools->profiles == 3);
  }
}

}  // namespace etcd
