// A client's connection whose stream ids are used up.
#include <doctest/doctest.h>

#include <algorithm>

#include "core/rpc/test_programs.h"

namespace rpc::testing {
namespace {

constexpr std::int32_t kLastStreamId = 2147483647;

// The fifth call needs another connection, and so does every fifth one after it.
ChannelOptions near_the_end() {
  ChannelOptions options;
  options.first_stream_id = kLastStreamId - 6;
  return options;
}

}  // namespace

TEST_CASE("a connection whose stream ids are used up is replaced, and no call is lost") {
  Cluster cluster;
  TestListener listener;
  Channel& channel = cluster.dial(&listener, near_the_end());
  std::deque<TestCall> calls(50);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    channel.unary("/test.Echo/Unary", std::to_string(i), {}, calls[i]);
    if (i % 7 == 0) cluster.sim.run_for(1ms);
  }
  REQUIRE(cluster.until([&] { return std::all_of(calls.begin(), calls.end(), [](const TestCall& call) { return call.done(); }); }));
  for (std::size_t i = 0; i < calls.size(); ++i) CHECK_EQ(calls[i].messages, std::vector<std::string>{std::to_string(i)});
  CHECK_EQ(cluster.echo.count, 50);
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.server->connection_count(), 1);  // the others have ended with their last calls
  CHECK(channel.is_connected());
  CHECK_EQ(listener.connected, 1);
  CHECK_EQ(listener.disconnected, 0);
}

TEST_CASE("open streams continue on their original connection") {
  Cluster cluster;
  Channel& channel = cluster.dial(nullptr, near_the_end());
  std::deque<TestCall> streams(10);
  for (TestCall& stream : streams) channel.open_stream("/test.Echo/Stream", {}, stream);
  for (int round = 0; round < 3; ++round) {
    for (TestCall& stream : streams) channel.send(stream, std::to_string(round));
    CHECK_GT(channel.unsent_bytes(), 0);
    cluster.sim.run_for(100ms);
  }
  CHECK_EQ(cluster.server->connection_count(), 3);
  channel.cancel(streams[0]);
  for (TestCall& stream : streams) {
    if (&stream != &streams[0]) channel.half_close(stream);
  }
  cluster.sim.run_for(1s);
  for (TestCall& stream : streams) {
    CHECK_EQ(stream.messages.size(), 3);
    CHECK_EQ(stream.ok(), &stream != &streams[0]);
  }
  CHECK_EQ(cluster.server->connection_count(), 1);
}

TEST_CASE("a call that begins within the end of another one may be the one that needs a new connection") {
  Cluster cluster;
  Channel& channel = cluster.dial(nullptr, near_the_end());
  TestCall call;
  int rounds = 0;
  call.after_status = [&] {
    if (++rounds < 50) channel.unary("/test.Echo/Unary", std::to_string(rounds), {}, call);
  };
  channel.unary("/test.Echo/Unary", "0", {}, call);
  REQUIRE(cluster.until([&] { return rounds == 50; }));
  CHECK_EQ(call.messages.size(), 50);
}

TEST_CASE("losing the last connection ends all calls, oldest connection first, and then notifies the listener") {
  Cluster cluster;
  TestListener listener;
  Channel& channel = cluster.dial(&listener, near_the_end());
  std::deque<TestCall> calls(10);
  for (TestCall& call : calls) channel.unary("/test.Echo/Keep", "x", {}, call);
  REQUIRE(cluster.until([&] { return cluster.keeper.kept.size() == calls.size(); }));
  listener.after_disconnect = [&] {
    for (const TestCall& call : calls) CHECK(call.done());
  };
  cluster.server.reset();
  REQUIRE(cluster.until([&] { return listener.disconnected == 1; }));
  CHECK(channel.is_closed());
  for (const TestCall& call : calls) CHECK_EQ(call.status->code, StatusCode::unavailable);
}

TEST_CASE("a channel of several connections may be destroyed from within any of its callbacks") {
  for (std::size_t place = 0; place < 12; ++place) {
    for (const bool is_lost : {false, true}) {
      CAPTURE(place);
      CAPTURE(is_lost);
      Cluster cluster;
      auto channel = std::make_unique<Channel>(cluster.client_node.world(), io::Address{"server", Cluster::kPort}, near_the_end(), nullptr);
      std::deque<TestCall> calls(12);
      for (TestCall& call : calls) channel->unary(is_lost ? "/test.Echo/Keep" : "/test.Echo/Unary", "x", {}, call);
      calls[place].after_status = [&] { channel.reset(); };
      if (is_lost) {
        REQUIRE(cluster.until([&] { return cluster.keeper.kept.size() == calls.size(); }));
        cluster.server.reset();
      }
      REQUIRE(cluster.until([&] { return channel == nullptr; }));
      for (const TestCall& call : calls) CHECK_FALSE(call.handle.is_open());
      cluster.sim.run_for(1s);
    }
  }
}

}  // namespace rpc::testing
