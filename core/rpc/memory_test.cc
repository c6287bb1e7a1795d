// The memory that clients make a server hold, and what waits or is refused at the limit.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "core/rpc/test_programs.h"
#include "core/rpc/test_responses.h"

namespace rpc::testing {
namespace {

constexpr std::size_t kPartBytes = 10'000;

// Responds with the requested number of bytes, one part per turn.
struct Builder final : UnaryHandler {
  struct Answer final : io::MemoryWaiter, CallCancelled {
    void on_memory() override { builder->world->loop.on_next_turn(hook); }
    void on_cancelled() override {
      call = nullptr;
      parts.clear();
      hook.cancel();
    }
    void on_end_of_turn() {
      if (!call->may_build(parts.size() * kPartBytes, *this)) return;
      parts.emplace_back(kPartBytes, 'x');
      if (parts.size() * kPartBytes < size) return builder->world->loop.on_next_turn(hook);
      std::exchange(call, nullptr)->respond(std::move(parts));
    }
    Builder* builder = nullptr;
    UnaryCall* call = nullptr;
    std::size_t size = 0;
    std::vector<std::string> parts;
    io::EndOfTurn hook{[this] { on_end_of_turn(); }};
  };
  void handle(UnaryCall& call, std::string_view request) override {
    Answer& answer = answers.emplace_back();
    answer.builder = this;
    answer.call = &call;
    answer.size = std::stoul(std::string(request));
    call.on_cancel(answer);
    world->loop.on_next_turn(answer.hook);
  }
  const io::World* world = nullptr;
  std::deque<Answer> answers;
};

// A server with a memory limit of `bound` bytes.
struct LimitedServer {
  explicit LimitedServer(std::uint64_t bound, ServerOptions options = {})
      : sim(1), server_node(sim.add_node("server")), client_node(sim.add_node("client")), ledger(server_node.world().loop) {
    ledger.set_bound(bound);
    options.memory = &ledger;
    builder.world = &server_node.world();
    server = std::make_unique<Server>(server_node.world(), options);
    server->add_unary("/test.Echo/Unary", echo);
    server->add_unary("/test.Echo/Large", builder);
    server->add_stream("/test.Echo/Stream", streams);
    REQUIRE(server->listen({"", Cluster::kPort}).has_value());
  }
  ~LimitedServer() {
    channels.clear();
    server.reset();
    CHECK_EQ(ledger.held(), 0);
  }
  Channel& dial() {
    channels.push_back(std::make_unique<Channel>(client_node.world(), io::Address{"server", Cluster::kPort}, ChannelOptions{}, nullptr));
    return *channels.back();
  }
  template <typename Predicate>
  bool until(Predicate&& predicate, base::Duration at_most = 5s) {
    return sim.run_until(std::forward<Predicate>(predicate), at_most);
  }

  io::sim::Simulation sim;
  io::sim::Node& server_node;
  io::sim::Node& client_node;
  io::MemoryLedger ledger;
  TestUnary echo{[](UnaryCall& call, std::string_view request) { call.respond(request); }};
  Builder builder;
  EchoStreams streams;
  std::unique_ptr<Server> server;
  std::vector<std::unique_ptr<Channel>> channels;
};

// Makes small calls from another client until `done`, and checks that each is served immediately.
template <typename Predicate>
int call_until(LimitedServer& limited, Predicate&& done) {
  Channel& channel = limited.dial();
  int count = 0;
  for (; !done(); ++count) {
    TestCall call;
    channel.unary("/test.Echo/Unary", "x", {}, call);
    REQUIRE(limited.until([&] { return call.done(); }, 1s));
    CHECK(call.ok());
    REQUIRE_LT(count, 200'000);
  }
  return count;
}

bool are_done(const std::deque<TestCall>& calls) {
  return std::all_of(calls.begin(), calls.end(), [](const TestCall& call) { return call.done(); });
}

}  // namespace

TEST_CASE("large responses all arrive within the limit plus one message, and small calls proceed meanwhile") {
  constexpr std::size_t kSize = 3'000'000;
  LimitedServer limited(4'000'000);
  std::deque<TestCall> calls(20);
  for (TestCall& call : calls) limited.dial().unary("/test.Echo/Large", std::to_string(kSize), {}, call);
  CHECK_GT(call_until(limited, [&] { return are_done(calls); }), 10);
  for (const TestCall& call : calls) {
    REQUIRE(call.ok());
    CHECK_EQ(call.messages.front().size(), kSize);
  }
  CHECK_GT(limited.ledger.given_way_count(), 0);
  CHECK_LE(limited.ledger.exceeded(), kSize);
  limited.sim.run_for(1s);
  CHECK_EQ(limited.ledger.held(), 0);
}

TEST_CASE("however large the window of a client is, a turn writes about a megabyte of its response") {
  LimitedServer limited(1'000'000'000);
  ChannelOptions options;
  options.stream_window_bytes = 100U << 20U;
  limited.channels.push_back(
      std::make_unique<Channel>(limited.client_node.world(), io::Address{"server", Cluster::kPort}, options, nullptr));
  TestCall call;
  limited.channels.back()->unary("/test.Echo/Large", "20000000", {}, call);
  std::uint64_t held = 0;
  std::uint64_t most = 0;
  REQUIRE(limited.until([&] {
    const std::uint64_t before = std::exchange(held, limited.ledger.held(io::MemoryUse::answers));
    if (before > held) most = std::max(most, before - held);
    return call.done();
  }));
  CHECK(call.ok());
  CHECK_GT(most, 0);
  CHECK_LE(most, 1'200'000);
}

TEST_CASE("only a client that leaves a large response unread while others wait for memory loses its connection") {
  LimitedServer limited(4'000'000);
  std::deque<TestCall> stuck(2);
  for (TestCall& call : stuck) {
    Channel& channel = limited.dial();
    channel.unary("/test.Echo/Large", "5000000", {}, call);
    channel.pause_receiving(call, true);
  }
  limited.sim.run_for(5min);
  CHECK_EQ(std::count_if(stuck.begin(), stuck.end(), [](const TestCall& call) { return call.done(); }), 1);  // the other one waited for it
  CHECK_EQ(limited.server->connection_count(), 1);
  TestCall idle;
  limited.dial().open_stream("/test.Echo/Stream", {}, idle);
  TestCall call;
  limited.dial().unary("/test.Echo/Large", "5000000", {}, call);
  REQUIRE(limited.until([&] { return call.done(); }, 61s));
  CHECK(call.ok());
  CHECK(are_done(stuck));
  CHECK_FALSE(idle.done());
}

TEST_CASE("unread streams get smaller buffers, and other streams still receive their messages" * doctest::test_suite("slow")) {
  constexpr std::size_t kStreams = 500;
  LimitedServer limited(4'000'000);
  std::deque<TestCall> calls(kStreams + 1);
  for (TestCall& call : calls) {
    Channel& channel = limited.dial();
    channel.open_stream("/test.Echo/Stream", {}, call);
    if (&call != &calls.back()) channel.pause_receiving(call, true);
  }
  REQUIRE(limited.until([&] { return limited.streams.receivers.size() == calls.size(); }));
  const std::string event(1'000, 'x');
  for (int round = 0; round < 2'000; ++round) {
    for (EchoStreams::Receiver& receiver : limited.streams.receivers) {
      if (receiver.call->has_room(1U << 20U)) receiver.call->send(event);
    }
    limited.sim.run_for(1ms);
  }
  CHECK_GT(limited.ledger.held(io::MemoryUse::streams), 2'000'000);
  CHECK_LE(limited.ledger.held(io::MemoryUse::streams), 3'000'000 + event.size() + 5);
  CHECK_GE(calls.back().messages.size(), 1'999);
  CHECK_GT(call_until(limited, [&, count = 0]() mutable { return ++count > 10; }), 0);
  limited.channels.clear();
  limited.sim.run_for(1s);
  CHECK_EQ(limited.ledger.held(), 0);
}

TEST_CASE("many unread streams of one connection leave memory for other clients, and continue when they are read") {
  constexpr std::size_t kStreams = 200;
  LimitedServer limited(8'000'000);
  std::deque<TestCall> calls(kStreams + 1);
  Channel& lazy = limited.dial();
  for (std::size_t i = 0; i < kStreams; ++i) {
    lazy.open_stream("/test.Echo/Stream", {}, calls[i]);
    lazy.pause_receiving(calls[i], true);
  }
  REQUIRE(limited.until([&] { return limited.streams.receivers.size() == kStreams; }));
  limited.dial().open_stream("/test.Echo/Stream", {}, calls.back());
  REQUIRE(limited.until([&] { return limited.streams.receivers.size() == calls.size(); }));
  const std::string event(100'000, 'x');
  for (int round = 0; round < 50; ++round) {
    for (EchoStreams::Receiver& receiver : limited.streams.receivers) {
      if (receiver.call->has_room(1U << 20U)) receiver.call->send(event);
    }
    limited.sim.run_for(100ms);
  }
  CHECK_EQ(calls.back().messages.size(), 50);
  EchoStreams::Receiver& waiting = limited.streams.receivers[kStreams - 1];
  REQUIRE_EQ(waiting.call->queued_bytes(), 0);
  CHECK_FALSE(waiting.call->has_room(1U << 20U));
  waiting.call->want_room();
  limited.sim.run_for(1s);
  CHECK_EQ(waiting.rooms, 0);
  SUBCASE("the client reads") {
    for (std::size_t i = 0; i < kStreams; ++i) lazy.pause_receiving(calls[i], false);
    CHECK(limited.until([&] { return waiting.rooms == 1; }));
  }
  SUBCASE("it never does, and loses its connection") {
    CHECK(limited.until([&] { return calls.front().done(); }, 70s));
    CHECK_FALSE(calls.back().done());
  }
  limited.channels.clear();
}

TEST_CASE("a stream with no unread output waits for memory until another client has gone") {
  ServerOptions options;
  options.take_timeout = 30s;
  LimitedServer limited(1'000'000, options);
  TestCall stuck;
  Channel& channel = limited.dial();
  channel.open_stream("/test.Echo/Stream", {}, stuck);
  channel.pause_receiving(stuck, true);
  REQUIRE(limited.until([&] { return limited.streams.receivers.size() == 1; }));
  limited.streams.receivers[0].call->send(std::string(2'500'000, 'x'));  // one message is always accepted
  TestCall other;
  limited.dial().open_stream("/test.Echo/Stream", {}, other);
  REQUIRE(limited.until([&] { return limited.streams.receivers.size() == 2; }));
  EchoStreams::Receiver& waiting = limited.streams.receivers[1];
  CHECK_FALSE(waiting.call->has_room(1000));
  waiting.call->want_room();
  limited.sim.run_for(20s);
  CHECK_EQ(waiting.rooms, 0);
  TestCall refused;
  limited.dial().unary("/test.Echo/Unary", "x", {}, refused);
  REQUIRE(limited.until([&] { return refused.done(); }));
  CHECK_EQ(to_text(*refused.status), "RESOURCE_EXHAUSTED: " + options.no_memory_text);
  limited.sim.run_for(41s);
  CHECK(stuck.done());
  CHECK_EQ(waiting.rooms, 1);
  CHECK_FALSE(other.done());
  TestCall served;
  limited.dial().unary("/test.Echo/Unary", "x", {}, served);
  REQUIRE(limited.until([&] { return served.done(); }));
  CHECK(served.ok());
}

TEST_CASE("unfinished requests are limited in total, time out sooner, and leave memory for others") {
  LimitedServer limited(4'000'000);
  std::deque<TestCall> calls(400);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    Channel& channel = i % 10 == 0 ? limited.dial() : *limited.channels.back();
    channel.open_stream("/test.Echo/Unary", {}, calls[i]);
    channel.send_begin(calls[i], std::string(50'000, 'x'), 1);
  }
  const base::Instant began = limited.server_node.world().clock.now();
  limited.sim.run_for(1s);
  CHECK_GT(limited.ledger.held(io::MemoryUse::requests), 2'000'000);
  CHECK_LE(limited.ledger.exceeded(), 60'000);
  call_until(limited, [&] { return are_done(calls); });
  CHECK_LT(limited.server_node.world().clock.now() - began, 40s);
  CHECK_EQ(limited.ledger.held(), 0);
}

TEST_CASE("a request that is large for the limit is served when it is alone") {
  LimitedServer limited(30'000);
  for (const std::size_t size : {25'000U, 40'000U, 200'000U}) {
    CAPTURE(size);
    TestCall call;
    limited.dial().unary("/test.Echo/Unary", std::string(size, 'x'), {}, call);
    REQUIRE(limited.until([&] { return call.done(); }));
    CHECK(call.ok());
  }
}

}  // namespace rpc::testing
