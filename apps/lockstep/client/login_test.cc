#include "apps/lockstep/client/login.h"

#include <doctest/doctest.h>

#include <memory>

#include "apps/lockstep/bench/run.h"
#include "core/api/auth.pb.h"
#include "core/rpc/server.h"

using namespace lockstep;

namespace {

// A server in the same loop that requires a token, and accepts each token for a limited number of calls.
struct GuardedServer final {
  struct Authenticate final : rpc::UnaryHandler {
    explicit Authenticate(GuardedServer& its_server) : server(its_server) {}
    void handle(rpc::UnaryCall& call, std::string_view bytes) override {
      etcdserverpb::AuthenticateRequest request;
      CHECK(request.ParseFromString(std::string(bytes)));
      if (server.is_off) return call.fail({rpc::StatusCode::failed_precondition, "etcdserver: authentication is not enabled"});
      if (request.name() != "root" || request.password() != "a:b") {
        return call.fail({rpc::StatusCode::invalid_argument, "etcdserver: authentication failed, invalid user ID or password"});
      }
      etcdserverpb::AuthenticateResponse response;
      response.set_token("token " + std::to_string(++server.logins));
      server.calls_left = server.calls_for_each_token;
      call.respond(response.SerializeAsString());
    }
    GuardedServer& server;
  };
  struct Put final : rpc::UnaryHandler {
    explicit Put(GuardedServer& its_server) : server(its_server) {}
    void handle(rpc::UnaryCall& call, std::string_view /*request*/) override {
      const std::string expected = "token " + std::to_string(server.logins);
      const bool is_good = server.is_off ? !call.metadata("token") : call.metadata("token") == expected && server.calls_left > 0;
      if (!is_good) return call.fail({rpc::StatusCode::unauthenticated, "etcdserver: invalid auth token"});
      --server.calls_left;
      ++server.puts;
      call.respond("");
    }
    GuardedServer& server;
  };

  GuardedServer() : rpc(std::make_unique<rpc::Server>(world.real().world(), rpc::ServerOptions{})) {
    rpc->add_unary("/etcdserverpb.Auth/Authenticate", authenticate);
    rpc->add_unary("/etcdserverpb.KV/Put", put);
    const base::Result<io::Address> listening = rpc->listen({"127.0.0.1", 0});
    REQUIRE(listening.has_value());
    address = *listening;
  }
  base::Result<RunResult> run() {
    Load load(LoadOptions{});
    return run_load(world, load, {.address = address, .clients = 5, .connections = 2, .operations = 100});
  }

  BenchWorld world;
  Authenticate authenticate{*this};
  Put put{*this};
  std::unique_ptr<rpc::Server> rpc;
  io::Address address;
  bool is_off = false;
  int calls_for_each_token = 1000;
  int calls_left = 0;
  int logins = 0;
  int puts = 0;
};

}  // namespace

TEST_CASE("a user and a password are given together, or one by one") {
  struct Case {
    std::string_view user, password, name, secret;
  };
  constexpr Case cases[] = {{"", "", "", ""},     {"a:b", "", "a", "b"},    {"a:b:c", "", "a", "b:c"},
                            {"a", "b", "a", "b"}, {"a:b", "c", "a:b", "c"}, {"a:", "", "a", ""}};
  for (const Case& c : cases) {
    CAPTURE(c.user);
    const std::optional<User> user = parse_user(c.user, c.password);
    REQUIRE(user.has_value());
    CHECK_EQ(user->name, c.name);
    CHECK_EQ(user->password, c.secret);
  }
  CHECK_FALSE(parse_user("a", "").has_value());
  CHECK_FALSE(parse_user("", "b").has_value());
  CHECK_FALSE(parse_user(":b", "").has_value());
}

TEST_CASE("clients log in before they begin, and again when their token has expired") {
  GuardedServer server;
  server.world.login().use({"root", "a:b"});
  const base::Result<RunResult> first = server.run();
  REQUIRE(first.has_value());
  CHECK_EQ(first->error_count(), 0);
  CHECK_EQ(server.puts, 100);
  CHECK_EQ(server.logins, 1);
  server.calls_for_each_token = 30;
  const base::Result<RunResult> second = server.run();
  REQUIRE(second.has_value());
  CHECK_EQ(second->error_count(), 0);
  CHECK_EQ(second->taken.count(), 100);
  CHECK_EQ(server.puts, 200);
  CHECK_GE(server.logins, 5);
}

TEST_CASE("a token that is always rejected ends in an error") {
  GuardedServer server;
  server.world.login().use({"root", "a:b"});
  server.calls_for_each_token = 0;
  const base::Result<RunResult> run = server.run();
  REQUIRE(run.has_value());
  CHECK_EQ(run->error_count(), 100);
  CHECK_EQ(run->errors.begin()->first, "UNAUTHENTICATED: etcdserver: invalid auth token");
}

TEST_CASE("clients continue without a token if authentication is disabled") {
  GuardedServer server;
  server.is_off = true;
  server.world.login().use({"root", "whatever"});
  const base::Result<RunResult> run = server.run();
  REQUIRE(run.has_value());
  CHECK_EQ(run->error_count(), 0);
}

TEST_CASE("an unknown user sends no operations") {
  GuardedServer server;
  server.world.login().use({"root", "wrong"});
  const base::Result<RunResult> run = server.run();
  REQUIRE_FALSE(run.has_value());
  CHECK_NE(run.error().detail.find("cannot log in as root: INVALID_ARGUMENT: etcdserver: authentication failed"), std::string::npos);
  CHECK_EQ(server.puts, 0);
}
