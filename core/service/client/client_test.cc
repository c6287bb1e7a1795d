#include "core/service/client/client.h"

#include <doctest/doctest.h>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/service/client/test_tokens.h"
#include "core/service/testing/test_cluster.h"

namespace service::testing {
namespace {

tokens::Count count_of(std::uint64_t value) {
  tokens::Count count;
  count.set_value(value);
  return count;
}

// Three members, and a client on a machine of its own. A result is the count in digits, or the status as text.
struct ClientFixture {
  ClientFixture() { cluster.start(); }

  void begin(const std::string& method, std::uint64_t value = 0, std::optional<base::Duration> timeout = std::nullopt) {
    result.reset();
    const std::optional<base::Instant> deadline = timeout ? std::optional(machine.world().clock.now() + *timeout) : std::nullopt;
    client.call("/tokens.Tokens/" + method, count_of(value).SerializeAsString(), deadline,
                [this](const rpc::Status& status, const std::string& response) {
                  tokens::Count count;
                  REQUIRE(count.ParseFromString(response));
                  result = status.code == rpc::StatusCode::ok ? std::to_string(count.value()) : to_text(status);
                });
  }
  std::string end(base::Duration limit = 30s) {
    cluster.wait_until([&] { return result.has_value(); }, limit);
    return *result;
  }
  std::string call(const std::string& method, std::uint64_t value = 0, std::optional<base::Duration> timeout = std::nullopt) {
    begin(method, value, timeout);
    return end();
  }
  // These two do not use the client.
  std::uint64_t call_directly(std::size_t member, const std::string& method, std::uint64_t value = 0) {
    const auto count = cluster.call<tokens::Count>(member, "/tokens.Tokens/" + method, count_of(value));
    REQUIRE(static_cast<bool>(count));
    return count->value();
  }
  void close_session_directly() {
    lockstep::CloseSessionRequest request;
    request.set_id(std::string(client.session()));
    REQUIRE(static_cast<bool>(cluster.call<lockstep::CloseSessionResponse>(1, kCloseSessionPath, request)));
  }
  bool has_sessions(int count) {
    cluster.sim.run_for(1s);
    return cluster[1].server->metrics().find("\nlockstep_service_sessions " + std::to_string(count) + "\n") != std::string::npos;
  }
  void drop_responses_of(std::size_t member) { cluster.sim.network().cut(cluster[member].machine.host(), machine.host()); }

  TestCluster cluster{3, make_tokens()};
  io::sim::Node& machine = cluster.sim.add_node("worker");
  Client client{machine.world(), {cluster.address(0), cluster.address(1), cluster.address(2)}};
  std::optional<std::string> result;
};

TEST_CASE("only the member's mark tells a handler's UNAVAILABLE from that of a proxy or a connection") {
  for (const char* const text : {"no healthy upstream", "connection error: refused"}) {
    CAPTURE(text);
    CHECK(is_retryable({rpc::StatusCode::unavailable, text}, false));
    CHECK_FALSE(is_retryable({rpc::StatusCode::unavailable, text}, true));
  }
  CHECK(is_retryable({rpc::StatusCode::unavailable, "lockstep: this member has no leader; try another"}, true));
  CHECK_FALSE(is_retryable({rpc::StatusCode::permission_denied, "the proxy refuses this client"}, false));
}

TEST_CASE_FIXTURE(ClientFixture, "the client opens one session at its first call, and closes it") {
  CHECK(has_sessions(0));
  CHECK(call("Add", 1) == "1");
  CHECK(call("Get") == "1");
  CHECK(call("Add", 1) == "2");
  CHECK(has_sessions(1));
  for (int i = 0; i < 2; ++i) {
    result.reset();
    client.close(std::nullopt, [&](const rpc::Status& status, const std::string& /*response*/) { result = to_text(status.code); });
    CHECK(end() == "OK");
    CHECK(has_sessions(0));
  }
  CHECK(call("Add", 1) == "3");
}

TEST_CASE_FIXTURE(ClientFixture, "the client fails over from each member") {
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK(call("Add", 1) == std::to_string(2 * member + 1));
    begin("Add", 1);
    cluster[member].crash();
    CHECK(end() == std::to_string(2 * member + 2));
    cluster.start();
  }
}

TEST_CASE_FIXTURE(ClientFixture, "the client leaves a member that has no quorum") {
  CHECK(call("Add", 1) == "1");
  cluster.sim.partition({{&cluster[0].machine}, {&cluster[1].machine, &cluster[2].machine}});
  CHECK(call("Add", 1) == "2");
  cluster.sim.heal();
  cluster.sim.run_for(5s);
  CHECK(call_directly(0, "Get") == 2);
}

TEST_CASE_FIXTURE(ClientFixture, "the client leaves a member that has no memory for its request") {
  cluster[0].crash();
  cluster[0].options.config.memory_limit_bytes = 32U << 10U;
  cluster.start();
  CHECK(call("Add", 1) == "1");
  // Requests that never end use up the member's memory for clients.
  struct Unfinished final : rpc::ClientCall {
    void on_message(std::string_view /*message*/) override {}
    void on_status(const rpc::Status& status) override { code = status.code; }
    std::optional<rpc::StatusCode> code;
  };
  std::array<Unfinished, 40> calls;
  rpc::Channel channel(machine.world(), cluster.address(0), rpc::ChannelOptions(), nullptr);
  for (Unfinished& one : calls) {
    channel.open_stream("/tokens.Tokens/Add", {}, one);
    channel.send_begin(one, "x", 1);
  }
  cluster.wait_until([&] { return calls.back().code == rpc::StatusCode::resource_exhausted; }, 1s);
  CHECK(call("Add", 1) == "2");
}

TEST_CASE_FIXTURE(ClientFixture, "a write whose response is lost takes effect once, and returns its first response") {
  CHECK(call("Get") == "0");
  drop_responses_of(0);
  begin("Add", 1);
  cluster.sim.run_for(1s);
  CHECK(call_directly(1, "Add", 10) == 11);
  REQUIRE_FALSE(result.has_value());
  CHECK(end() == "1");
  CHECK(call("Get") == "11");
}

TEST_CASE_FIXTURE(ClientFixture, "a waiting call without a deadline leaves a member that hangs") {
  begin("Take");
  cluster.sim.run_for(1s);
  cluster[0].machine.pause(1h);
  cluster.sim.run_for(5s);
  CHECK(call_directly(2, "Add", 3) == 3);
  CHECK(end(Client::kAttemptTimeoutMax) == "2");
}

TEST_CASE_FIXTURE(ClientFixture, "calls with short deadlines leave a member that hangs") {
  CHECK(call("Get") == "0");
  drop_responses_of(0);
  for (int i = 0; i < 4; ++i)
    CHECK(call("Get", 0, 800ms) == "DEADLINE_EXCEEDED: lockstep: the deadline passed without a response from m1:2379");
  CHECK(call("Get", 0, 1s) == "0");
}

TEST_CASE_FIXTURE(ClientFixture, "a call may wait for longer than the session timeout") {
  begin("Take");
  cluster.sim.run_for(3 * Tokens::kSessionTimeout);
  CHECK(result.value_or("waiting") == "waiting");
  CHECK(call_directly(2, "Add", 3) == 3);
  CHECK(end() == "2");
}

TEST_CASE_FIXTURE(ClientFixture, "a waiting call has no effect after its deadline") {
  CHECK(call("Take", 0, 5s).starts_with("DEADLINE_EXCEEDED: lockstep: the deadline passed without a response"));
  CHECK(call("Add", 1) == "1");
  cluster.sim.run_for(1s);
  CHECK(call("Get") == "1");
}

TEST_CASE_FIXTURE(ClientFixture, "the error after a deadline has the last failure") {
  for (std::size_t member = 0; member < 3; ++member) cluster[member].crash();
  const std::string error = call("Add", 1, 5s);
  CAPTURE(error);
  CHECK(error.starts_with("DEADLINE_EXCEEDED: lockstep: the deadline passed"));
  CHECK(error.find("; the last failure was m") != std::string::npos);
  CHECK(error.find("refused") != std::string::npos);
}

TEST_CASE_FIXTURE(ClientFixture, "a call in an expired session is repeated only if it cannot have had an effect") {
  CHECK(call("Add", 1) == "1");
  SUBCASE("at the first attempt") {
    close_session_directly();
    CHECK(call("Add", 1) == "2");
  }
  SUBCASE("after a failure to connect") {
    close_session_directly();
    cluster[0].crash();
    cluster.sim.run_for(5s);
    CHECK(call("Add", 1) == "2");
  }
  SUBCASE("after an idle period, over a dead connection") {
    cluster.sim.run_for(2 * Tokens::kSessionTimeout);
    CHECK(has_sessions(0));
    drop_responses_of(0);
    CHECK(call("Add", 1) == "2");
  }
  SUBCASE("after a lost response") {
    drop_responses_of(0);
    begin("Add", 1);
    cluster.sim.run_for(1s);
    close_session_directly();
    CHECK(end() == to_text(session_expired()));
  }
  CHECK(call("Add", 1) == "3");
}

TEST_CASE_FIXTURE(ClientFixture, "a handler's error and an unknown method are returned without a retry") {
  for (const rpc::StatusCode code : {rpc::StatusCode::unavailable, rpc::StatusCode::deadline_exceeded, rpc::StatusCode::not_found}) {
    CHECK(call("Fail", static_cast<std::uint64_t>(code), 1s) == to_text(rpc::Status{code, "from the handler"}));
  }
  CHECK(call("Missing", 0, 1s) == "UNIMPLEMENTED: unknown method Missing for service tokens.Tokens");
}

}  // namespace
}  // namespace service::testing
