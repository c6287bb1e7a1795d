// Requests that begin and do not end.
#include "core/rpc/unfinished.h"

#include <doctest/doctest.h>

#include "core/rpc/test_programs.h"
#include "core/rpc/test_responses.h"

namespace rpc::testing {
namespace {

constexpr std::size_t kPart = 16'000;

// All but the last byte of a message.
void begin(RawClient& client, std::uint32_t stream_id, std::size_t size, const std::string& path = "/test.Echo/Unary") {
  client.send({kHeaders, kEndHeaders, stream_id, header_block(request_headers(path))});
  std::string data = '\0' + big_endian(size, 4) + std::string(size - 1, 'x');
  for (std::size_t at = 0; at < data.size(); at += kPart) client.send({kData, 0, stream_id, data.substr(at, kPart)});
}

// Opens the connection, and acknowledges the windows that the server has offered.
void say_hello(RawClient& client) {
  client.hello();
  REQUIRE(client.cluster.until([&] { return !client.frames(kSettings).empty(); }));
  client.send({kSettings, kAck, 0, ""});
}

}  // namespace

TEST_CASE("a connection's unfinished requests are limited in total, and their memory is released") {
  ServerOptions options;
  options.unfinished_bytes_max = 10'000'000;
  Cluster cluster(options);
  RawClient client(cluster);
  say_hello(client);
  constexpr std::uint32_t kRequests = 50;
  for (std::uint32_t i = 0; i < kRequests; ++i) {
    begin(client, 2 * i + 1, 1'000'000);
    cluster.sim.run_for(10ms);
  }
  const std::vector<HeaderList> refused = answer_headers(client);  // those that did not fit
  CHECK_EQ(refused.size(), kRequests - 9);
  for (const HeaderList& answer : refused) CHECK_EQ(value_of(answer, "grpc-status"), "8");
  client.send({kData, kEndStream, 1, "x"});  // an admitted request is served
  REQUIRE(cluster.until([&] { return cluster.echo.count == 1; }));
  cluster.sim.run_for(31s);
  CHECK_EQ(cluster.echo.count, 1);
  client.peer.received.clear();
  begin(client, 201, 1'000'000);
  client.send({kData, kEndStream, 201, "x"});
  REQUIRE(cluster.until([&] { return cluster.echo.count == 2; }));
}

TEST_CASE("a connection holds two requests of the largest size in any case") {
  ServerOptions options;
  options.unfinished_bytes_max = 1000;
  Cluster cluster(options);
  RawClient client(cluster);
  say_hello(client);
  for (std::uint32_t stream_id = 1; stream_id < 9; stream_id += 2) begin(client, stream_id, 1'000'000);
  cluster.sim.run_for(1s);
  CHECK(client.frames(kHeaders).empty());
}

TEST_CASE("a stalled request ends with DEADLINE_EXCEEDED at any stage, and one that progresses is served") {
  for (const std::string path : {"/test.Echo/Unary", "/test.Echo/Stream"}) {
    CAPTURE(path);
    Cluster cluster;
    RawClient client(cluster);
    client.hello();
    begin(client, 1, 1000, path);
    client.send({kHeaders, kEndHeaders, 3, header_block(request_headers(path))});
    client.send({kHeaders, kEndHeaders, 5, header_block(request_headers(path))});
    client.send({kData, 0, 5, '\0' + big_endian(6, 4)});
    for (int i = 0; i < 6; ++i) {
      CHECK_EQ(client.frames(kHeaders).empty(), i < 5);
      client.send({kData, i == 5 ? kEndStream : std::uint8_t{0}, 5, "x"});
      cluster.sim.run_for(7s);
    }
    // A stream may be idle indefinitely, but not in the middle of a message.
    const bool is_unary = path == "/test.Echo/Unary";
    std::string statuses;
    for (const HeaderList& answer : answer_headers(client)) statuses += value_of(answer, "grpc-status") + " ";
    CHECK_EQ(statuses, is_unary ? "4 4 none 0 " : "4 none 0 ");
    CHECK_EQ(client.frames(kData).size(), 1);
  }
}

TEST_CASE("a request does not time out while its client waits for the flow control window") {
  Cluster cluster;
  Channel& channel = cluster.dial();
  TestCall call;
  channel.open_stream("/test.Echo/Stream", {}, call);
  REQUIRE(cluster.until([&] { return !cluster.streams.receivers.empty(); }));
  cluster.streams.receivers[0].call->pause_receiving(true);
  for (int i = 0; i < 20; ++i) channel.send(call, std::string(150'000, 'x'));
  cluster.sim.run_for(5min);
  CHECK_FALSE(call.done());
  cluster.streams.receivers[0].call->pause_receiving(false);
  channel.half_close(call);
  REQUIRE(cluster.until([&] { return call.done(); }));
  CHECK(call.ok());
  CHECK_EQ(call.messages.size(), 20);
}

}  // namespace rpc::testing
