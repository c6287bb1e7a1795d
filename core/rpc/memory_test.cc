// What clients make a server hold, and who gives way when it becomes too much.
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

// Answers with as many bytes as it is asked for, a part a turn.
struct Builder final : UnaryHandler {
  struct Answer final : io::MemoryWaiter, CallCancelled, io::EndOfTurn {
    void on_memory() override { builder->world->loop.on_next_turn(*this); }
    void on_cancelled() override {
      call = nullptr;
      parts.clear();
      builder->world->loop.forget(*this);
    }
    void on_end_of_turn() override {
      if (!call->may_build(parts.size() * kPartBytes, *this)) return;
      parts.emplace_back(kPartBytes, 'x');
      if (parts.size() * kPartBytes < size) return builder->world->loop.on_next_turn(*this);
      std::exchange(call, nullptr)->respond(std::move(parts));
    }
    Builder* builder = nullptr;
    UnaryCall* call = nullptr;
    std::size_t size = 0;
    std::vector<std::string> parts;
  };
  void handle(UnaryCall& call, std::string_view request) override {
    Answer& answer = answers.emplace_back();
    answer.builder = this;
    answer.call = &call;
    answer.size = std::stoul(std::string(request));
    call.on_cancel(answer);
    world->loop.on_next_turn(answer);
  }
  const io::World* world = nullptr;
  std::deque<Answer> answers;
};

// A server that lends `bound` bytes.
struct Lender {
  explicit Lender(std::uint64_t bound, ServerOptions options = {})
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
  ~Lender() {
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

// Small calls of somebody else, one after the other, until `done`; each is served at once.
template <typename Predicate>
int call_until(Lender& lender, Predicate&& done) {
  Channel& channel = lender.dial();
  int count = 0;
  for (; !done(); ++count) {
    TestCall call;
    channel.unary("/test.Echo/Unary", "x", {}, call);
    REQUIRE(lender.until([&] { return call.done(); }, 1s));
    CHECK(call.ok());
    REQUIRE_LT(count, 200'000);
  }
  return count;
}

bool are_done(const std::deque<TestCall>& calls) {
  return std::all_of(calls.begin(), calls.end(), [](const TestCall& call) { return call.done(); });
}

}  // namespace

TEST_CASE("large answers all come, within the bound and one message, and small calls go on beside them") {
  constexpr std::size_t kSize = 3'000'000;
  Lender lender(4'000'000);
  std::deque<TestCall> calls(20);
  for (TestCall& call : calls) lender.dial().unary("/test.Echo/Large", std::to_string(kSize), {}, call);
  CHECK_GT(call_until(lender, [&] { return are_done(calls); }), 10);
  for (const TestCall& call : calls) {
    REQUIRE(call.ok());
    CHECK_EQ(call.messages.front().size(), kSize);
  }
  CHECK_GT(lender.ledger.given_way_count(), 0);
  CHECK_LE(lender.ledger.exceeded(), kSize);
  lender.sim.run_for(1s);
  CHECK_EQ(lender.ledger.held(), 0);
}

TEST_CASE("however large the window of a client is, a turn writes about a megabyte of its answer") {
  Lender lender(1'000'000'000);
  ChannelOptions options;
  options.stream_window_bytes = 100U << 20U;
  lender.channels.push_back(std::make_unique<Channel>(lender.client_node.world(), io::Address{"server", Cluster::kPort}, options, nullptr));
  TestCall call;
  lender.channels.back()->unary("/test.Echo/Large", "20000000", {}, call);
  std::uint64_t held = 0;
  std::uint64_t most = 0;
  REQUIRE(lender.until([&] {
    const std::uint64_t before = std::exchange(held, lender.ledger.held(io::MemoryUse::answers));
    if (before > held) most = std::max(most, before - held);
    return call.done();
  }));
  CHECK(call.ok());
  CHECK_GT(most, 0);
  CHECK_LE(most, 1'200'000);
}

TEST_CASE("who does not take a large answer while others wait for the memory loses his connection, and nobody else does") {
  Lender lender(4'000'000);
  std::deque<TestCall> stuck(2);
  for (TestCall& call : stuck) {
    Channel& channel = lender.dial();
    channel.unary("/test.Echo/Large", "5000000", {}, call);
    channel.pause_receiving(call, true);
  }
  lender.sim.run_for(5min);
  CHECK_EQ(std::count_if(stuck.begin(), stuck.end(), [](const TestCall& call) { return call.done(); }), 1);  // the other one waited for it
  CHECK_EQ(lender.server->connection_count(), 1);
  TestCall idle;
  lender.dial().open_stream("/test.Echo/Stream", {}, idle);
  TestCall call;
  lender.dial().unary("/test.Echo/Large", "5000000", {}, call);
  REQUIRE(lender.until([&] { return call.done(); }, 61s));
  CHECK(call.ok());
  CHECK(are_done(stuck));
  CHECK_FALSE(idle.done());
}

TEST_CASE("streams that nobody reads have less and less room, and others still get what is theirs") {
  constexpr std::size_t kStreams = 500;
  Lender lender(4'000'000);
  std::deque<TestCall> calls(kStreams + 1);
  for (TestCall& call : calls) {
    Channel& channel = lender.dial();
    channel.open_stream("/test.Echo/Stream", {}, call);
    if (&call != &calls.back()) channel.pause_receiving(call, true);
  }
  REQUIRE(lender.until([&] { return lender.streams.receivers.size() == calls.size(); }));
  const std::string event(1'000, 'x');
  for (int round = 0; round < 2'000; ++round) {
    for (EchoStreams::Receiver& receiver : lender.streams.receivers) {
      if (receiver.call->has_room(1U << 20U)) receiver.call->send(event);
    }
    lender.sim.run_for(1ms);
  }
  CHECK_GT(lender.ledger.held(io::MemoryUse::streams), 2'000'000);
  CHECK_LE(lender.ledger.held(io::MemoryUse::streams), 3'000'000 + event.size() + 5);
  CHECK_GE(calls.back().messages.size(), 1'999);
  CHECK_GT(call_until(lender, [&, count = 0]() mutable { return ++count > 10; }), 0);
  lender.channels.clear();
  lender.sim.run_for(1s);
  CHECK_EQ(lender.ledger.held(), 0);
}

TEST_CASE("a stream that has taken everything waits for room until somebody else has gone") {
  ServerOptions options;
  options.take_timeout = 30s;
  Lender lender(1'000'000, options);
  TestCall stuck;
  Channel& channel = lender.dial();
  channel.open_stream("/test.Echo/Stream", {}, stuck);
  channel.pause_receiving(stuck, true);
  REQUIRE(lender.until([&] { return lender.streams.receivers.size() == 1; }));
  lender.streams.receivers[0].call->send(std::string(2'500'000, 'x'));  // one message is always taken
  TestCall other;
  lender.dial().open_stream("/test.Echo/Stream", {}, other);
  REQUIRE(lender.until([&] { return lender.streams.receivers.size() == 2; }));
  EchoStreams::Receiver& waiting = lender.streams.receivers[1];
  CHECK_FALSE(waiting.call->has_room(1000));
  waiting.call->want_room();
  lender.sim.run_for(20s);
  CHECK_EQ(waiting.rooms, 0);
  TestCall refused;
  lender.dial().unary("/test.Echo/Unary", "x", {}, refused);
  REQUIRE(lender.until([&] { return refused.done(); }));
  CHECK_EQ(to_text(*refused.status), "RESOURCE_EXHAUSTED: " + options.no_memory_text);
  lender.sim.run_for(41s);
  CHECK(stuck.done());
  CHECK_EQ(waiting.rooms, 1);
  CHECK_FALSE(other.done());
  TestCall served;
  lender.dial().unary("/test.Echo/Unary", "x", {}, served);
  REQUIRE(lender.until([&] { return served.done(); }));
  CHECK(served.ok());
}

TEST_CASE("requests that are never finished are bounded together, end sooner, and leave room for others") {
  Lender lender(4'000'000);
  std::deque<TestCall> calls(400);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    Channel& channel = i % 10 == 0 ? lender.dial() : *lender.channels.back();
    channel.open_stream("/test.Echo/Unary", {}, calls[i]);
    channel.send_begin(calls[i], std::string(50'000, 'x'), 1);
  }
  const base::Instant began = lender.server_node.world().clock.now();
  lender.sim.run_for(1s);
  CHECK_GT(lender.ledger.held(io::MemoryUse::requests), 2'000'000);
  CHECK_LE(lender.ledger.exceeded(), 60'000);
  call_until(lender, [&] { return are_done(calls); });
  CHECK_LT(lender.server_node.world().clock.now() - began, 40s);
  CHECK_EQ(lender.ledger.held(), 0);
}

TEST_CASE("a request that is large for the bound is served when it is alone") {
  Lender lender(30'000);
  for (const std::size_t size : {25'000U, 40'000U, 200'000U}) {
    CAPTURE(size);
    TestCall call;
    lender.dial().unary("/test.Echo/Unary", std::string(size, 'x'), {}, call);
    REQUIRE(lender.until([&] { return call.done(); }));
    CHECK(call.ok());
  }
}

}  // namespace rpc::testing
