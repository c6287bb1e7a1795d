// New members that find each other in the register of a running server, all in one simulated world.
#include "core/node/discovery/register_client.h"

#include <doctest/doctest.h>

#include "core/etcd/testing/test_auth.h"
#include "core/etcd/testing/test_cluster.h"

namespace etcd {

namespace {

using testing::TestMember;
using testing::TestServer;
using namespace std::chrono_literals;

// A member that begins with a token.
struct Newcomer {
  Newcomer(io::sim::Simulation& sim, const std::string& name, node::RegisterConfig the_registry)
      : member(sim.add_node(name), config_of(name)), registry(std::move(the_registry)) {}
  ~Newcomer() {
    if (member.server != nullptr) crash();
  }
  static ServerConfig config_of(const std::string& name) {
    ServerConfig config;
    config.name = name;
    config.listen_client = {{name, 2379}};
    config.listen_peer = {{name, 2380}};
    config.advertise_client_urls = {"http://" + name + ":2379"};
    config.initial_advertise_peer_urls = {"http://" + name + ":2380"};
    return config;
  }
  void start() {
    member.ready = false;
    finder = std::make_unique<node::RegisterClient>(member.node.world(), registry);
    member.server = std::make_unique<Server>(member.node.world(), member.config, member, nullptr, finder.get());
    member.server->start();
  }
  void crash() {
    member.crash(io::sim::CrashKind::process_kill);
    finder.reset();
  }
  std::string failure() const { return member.failure ? member.failure->detail : ""; }

  TestMember member;
  node::RegisterConfig registry;
  std::unique_ptr<node::RegisterClient> finder;
};

struct Registry {
  explicit Registry(const std::string& size = "3") {
    server.start();
    if (!size.empty()) REQUIRE(server.put("/_etcd/registry/t/_config/size", size).ok());
  }
  Newcomer& begin(const std::string& name) {
    newcomers.push_back(std::make_unique<Newcomer>(server.sim, name, config));
    newcomers.back()->start();
    return *newcomers.back();
  }
  bool is_settled() const {
    for (const std::unique_ptr<Newcomer>& one : newcomers) {
      if (!one->member.ready && !one->member.failure) return false;
    }
    return true;
  }

  testing::TestAuth users;
  TestServer& server = users.server;
  node::RegisterConfig config{.token = "t", .endpoints = {{"m1", 2379}}};
  std::vector<std::unique_ptr<Newcomer>> newcomers;
};

}  // namespace

TEST_CASE("members with one token make a cluster, and the next one is refused") {
  Registry registry;
  Newcomer& first = registry.begin("a");
  registry.server.sim.run_for(5s);
  CHECK_FALSE(first.member.ready);
  CHECK(first.member.has_logged("waiting for peers from discovery service"));
  registry.begin("b");
  registry.begin("c");
  REQUIRE(registry.server.sim.run_until([&] { return registry.is_settled(); }, 30s));
  for (const std::unique_ptr<Newcomer>& one : registry.newcomers) {
    CHECK_MESSAGE(one->member.ready, one->failure());
    CHECK(one->member.has_logged("found all needed peers from discovery service"));
  }
  Newcomer& late = registry.begin("d");
  REQUIRE(registry.server.sim.run_until([&] { return late.member.failure.has_value(); }, 30s));
  CHECK(late.failure().starts_with("discovery: cluster is full"));
  CHECK(late.member.has_logged("failed to bootstrap; discovery token was already used"));
}

TEST_CASE("a register without a size, or with a bad one, ends the start") {
  for (const std::string size : {"", "three"}) {
    Registry registry(size);
    Newcomer& one = registry.begin("a");
    REQUIRE(registry.server.sim.run_until([&] { return registry.is_settled(); }, 30s));
    CHECK(one.failure().starts_with(size.empty() ? "discovery: size key not found" : "discovery: size key is bad"));
  }
}

TEST_CASE("a member that joins a cluster may not ask a register") {
  Registry registry;
  Newcomer joiner(registry.server.sim, "a", registry.config);
  joiner.member.config.is_joining = true;
  joiner.start();
  REQUIRE(registry.server.sim.run_until([&] { return joiner.member.failure.has_value(); }, 30s));
  CHECK(joiner.failure().starts_with("discovery URL should not be set when joining"));
}

TEST_CASE("a register that is not there yet, or dies meanwhile, is asked again") {
  Registry registry("2");
  registry.config.endpoints = {{"nobody", 2379}, {"m1", 2379}};
  registry.server.crash(io::sim::CrashKind::process_kill);
  Newcomer& first = registry.begin("a");
  registry.server.sim.run_for(10s);
  CHECK(first.member.has_logged("retry connecting to discovery service"));
  registry.server.member.restart();
  registry.server.start();
  REQUIRE(registry.server.sim.run_until([&] { return first.member.has_logged("waiting for peers"); }, 60s));
  registry.server.crash(io::sim::CrashKind::process_kill);
  registry.server.sim.run_for(3s);
  registry.server.member.restart();
  registry.server.start();
  registry.begin("b");
  REQUIRE(registry.server.sim.run_until([&] { return registry.is_settled(); }, 60s));
  for (const std::unique_ptr<Newcomer>& one : registry.newcomers) CHECK_MESSAGE(one->member.ready, one->failure());
}

TEST_CASE("a member that has its data does not ask the register again") {
  Registry registry("1");
  Newcomer& one = registry.begin("a");
  REQUIRE(registry.server.sim.run_until([&] { return registry.is_settled(); }, 30s));
  REQUIRE_MESSAGE(one.member.ready, one.failure());
  one.crash();
  one.member.node.restart();
  registry.server.crash(io::sim::CrashKind::process_kill);
  one.start();
  REQUIRE(registry.server.sim.run_until([&] { return one.member.ready; }, 30s));
  CHECK(one.member.has_logged("discovery token is ignored since cluster already initialized; valid logs are found"));
}

TEST_CASE("a member that has lost its data does not come back by its token") {
  Registry registry("3");
  for (const std::string name : {"a", "b", "c"}) registry.begin(name);
  REQUIRE(registry.server.sim.run_until([&] { return registry.is_settled(); }, 30s));
  Newcomer& lost = *registry.newcomers.front();
  lost.crash();
  lost.member.node.wipe_disk();
  lost.member.node.restart();
  lost.start();
  REQUIRE(registry.server.sim.run_until([&] { return lost.member.failure.has_value(); }, 30s));
  CHECK_MESSAGE(lost.failure().find("has already been bootstrapped") != std::string::npos, lost.failure());
}

TEST_CASE("two members with one name are refused") {
  Registry registry("2");
  registry.begin("a");
  Newcomer& twin = registry.begin("b");
  // Before its first turn.
  twin.member.config.name = "a";
  twin.crash();
  twin.member.node.restart();
  twin.start();
  REQUIRE(registry.server.sim.run_until([&] { return registry.is_settled(); }, 30s));
  for (const std::unique_ptr<Newcomer>& one : registry.newcomers) {
    CHECK_MESSAGE(one->failure().starts_with("discovery: two members have registered with the name \"a\""), one->failure());
  }
}

TEST_CASE("a member that waits for others can be stopped") {
  Registry registry;
  Newcomer& one = registry.begin("a");
  registry.server.sim.run_for(3s);
  one.member.stop();
  REQUIRE(registry.server.sim.run_until([&] { return one.member.stopped; }, 10s));
  one.member.server.reset();
}

TEST_CASE("a register behind a login takes those who have the password") {
  for (const std::string password : {"root", "wrong", ""}) {
    CAPTURE(password);
    Registry registry("1");
    registry.users.enable();
    registry.config.user = "root";
    registry.config.password = password;
    Newcomer& one = registry.begin("a");
    registry.server.sim.run_for(10s);
    CHECK_EQ(one.member.ready, password == "root");
    CHECK_EQ(one.failure().starts_with("etcdserver: authentication failed, invalid user ID or password"), password == "wrong");
    CHECK_EQ(one.member.has_logged("retry connecting to discovery service"), password.empty());
  }
}

}  // namespace etcd
