// Calls whose messages are compressed.
#include <doctest/doctest.h>

#include "core/rpc/gzip.h"
#include "core/rpc/message_reader.h"
#include "core/rpc/test_programs.h"
#include "core/rpc/test_responses.h"

namespace rpc::testing {
namespace {

HeaderList with_encoding(const std::string& path, const std::string& encoding) {
  HeaderList headers = request_headers(path);
  headers.emplace_back("grpc-encoding", encoding);
  return headers;
}

std::string packed_frame(std::string_view message) {
  Gzip gzip;
  const std::string_view packed = gzip.pack({message});
  return '\1' + big_endian(packed.size(), 4) + std::string(packed);
}

void call(RawClient& client, std::uint32_t stream_id, const HeaderList& headers, const std::string& data, bool end = true) {
  client.send({kHeaders, kEndHeaders, stream_id, header_block(headers)});
  for (std::size_t at = 0; at < data.size(); at += 16'000) {
    const bool is_last = at + 16'000 >= data.size();
    client.send({kData, end && is_last ? kEndStream : std::uint8_t{0}, stream_id, data.substr(at, 16'000)});
  }
}

// The bytes that the client receives, including the compression flag.
std::string answer_data(const RawClient& client) {
  std::string data;
  for (const Frame& frame : client.frames(kData)) data += frame.payload;
  return data;
}

std::string unpacked(std::string_view frame) {
  REQUIRE(frame.size() >= 5);
  CHECK_EQ(frame[0], '\1');
  Gunzip gunzip;
  gunzip.begin(1U << 30U);
  std::size_t work = 1U << 30U;
  std::string_view rest = frame.substr(5);
  REQUIRE_EQ(gunzip.run(rest, work), Gunzip::Outcome::whole);
  return std::string(gunzip.message());
}

}  // namespace

TEST_CASE("a request in gzip is answered in gzip") {
  Cluster cluster;
  for (const std::string& message : {std::string("hello"), std::string(50'000, 'x')}) {
    RawClient client(cluster);
    client.hello();
    call(client, 1, with_encoding("/test.Echo/Unary", "gzip"), packed_frame(message));
    REQUIRE(cluster.until([&] { return client.frames(kHeaders).size() == 2; }));
    CHECK_EQ(value_of(answer_headers(client)[0], "grpc-encoding"), "gzip");
    CHECK_EQ(value_of(answer_headers(client)[1], "grpc-status"), "0");
    CHECK_EQ(unpacked(answer_data(client)), message);
  }
}

TEST_CASE("a message may be uncompressed, whatever the encoding of its stream") {
  Cluster cluster;
  RawClient client(cluster);
  client.hello();
  client.request(1, with_encoding("/test.Echo/Unary", "gzip"), "hello");
  REQUIRE(cluster.until([&] { return client.frames(kHeaders).size() == 2; }));
  CHECK_EQ(unpacked(answer_data(client)), "hello");
}

TEST_CASE("a response that takes several turns to compress is also sent in gzip") {
  Cluster cluster;
  RawClient client(cluster);
  client.hello();
  for (std::uint32_t stream_id = 1; stream_id < 9; stream_id += 2)
    client.request(stream_id, with_encoding("/test.Echo/Large", "gzip"), "1000000");
  client.send({kReset, 0, 3, big_endian(8, 4)});  // a call that is reset meanwhile blocks no other
  HeaderList hurried = with_encoding("/test.Echo/Large", "gzip");
  hurried.emplace_back("grpc-timeout", "10m");
  client.request(9, hurried, "1000000");  // it has been answered in time
  REQUIRE(cluster.until([&] { return client.frames(kHeaders).size() == 8; }));
  std::size_t ended = 0;
  for (const HeaderList& answer : answer_headers(client)) ended += value_of(answer, "grpc-status") == "0" ? 1 : 0;
  CHECK_EQ(ended, 4);
  std::string one;
  for (const Frame& frame : client.frames(kData)) one += frame.stream_id == 7 ? frame.payload : "";
  CHECK((unpacked(one) == std::string(1'000'000, 'x')));
}

TEST_CASE("a client that does not accept gzip receives none") {
  Cluster cluster;
  RawClient client(cluster);
  client.hello();
  HeaderList headers = with_encoding("/test.Echo/Unary", "gzip");
  headers.emplace_back("grpc-accept-encoding", "identity,deflate");
  call(client, 1, headers, packed_frame("hello"));
  REQUIRE(cluster.until([&] { return client.frames(kHeaders).size() == 2; }));
  CHECK_EQ(value_of(answer_headers(client)[0], "grpc-encoding"), "none");
  CHECK_EQ(answer_data(client), std::string("\0\0\0\0\5hello", 10));
}

TEST_CASE("a client that uses an unknown encoding receives the list of supported ones") {
  Cluster cluster;
  RawClient client(cluster);
  client.hello();
  call(client, 1, with_encoding("/test.Echo/Unary", "snappy"), packed_frame("hello"));
  REQUIRE(cluster.until([&] { return !client.frames(kHeaders).empty(); }));
  const HeaderList answer = answer_headers(client)[0];
  CHECK_EQ(value_of(answer, "grpc-status"), "12");
  CHECK_EQ(value_of(answer, "grpc-message"), "grpc: Decompressor is not installed for grpc-encoding \"snappy\"");
  CHECK_EQ(value_of(answer, "grpc-accept-encoding"), "identity,gzip");
  CHECK_EQ(cluster.echo.count, 0);
}

TEST_CASE("a stream of compressed messages keeps their order, however many come at once") {
  Cluster cluster;
  RawClient client(cluster);
  client.hello();
  std::string data;
  constexpr int kMessages = 2000;
  for (int i = 0; i < kMessages; ++i) data += packed_frame(std::to_string(i));
  call(client, 1, with_encoding("/test.Echo/Stream", "gzip"), data);
  REQUIRE(cluster.until([&] { return client.frames(kHeaders).size() == 2; }));
  CHECK_EQ(value_of(answer_headers(client)[1], "grpc-status"), "0");
  MessageReader reader(100);
  reader.accept_packed();
  const std::string answers = answer_data(client);
  std::string_view rest = answers;
  int count = 0;
  int packed = 0;
  for (MessageReader::Step step = reader.next(rest); step.outcome == MessageReader::Outcome::message; step = reader.next(rest)) {
    if (step.is_packed) ++packed;
    const std::string message =
        step.is_packed ? unpacked('\1' + big_endian(step.message.size(), 4) + std::string(step.message)) : std::string(step.message);
    REQUIRE_EQ(message, std::to_string(count++));
  }
  CHECK_EQ(count, kMessages);
  CHECK_GT(packed, 0);
}

TEST_CASE("a stream keeps sending while a message of its client is decompressed") {
  Cluster cluster;
  RawClient client(cluster);
  client.hello();
  call(client, 1, with_encoding("/test.Echo/Stream", "gzip"), packed_frame(std::string(2'000'000, 'x')) + packed_frame("end:now"), false);
  REQUIRE(cluster.until([&] { return !cluster.streams.receivers.empty(); }));
  int sent = 0;
  for (; cluster.streams.receivers[0].is_open; ++sent) {
    REQUIRE(sent < 10'000);
    cluster.streams.receivers[0].call->send("event");
    cluster.sim.step();
  }
  CHECK_GT(sent, 10);
  cluster.sim.run_for(1s);
  CHECK_GT(client.frames(kData).size(), 1);
}

TEST_CASE("compressed bombs are refused one by one, and others are served meanwhile") {
  ServerOptions options;
  options.receive_bytes_max = 1'000'000;
  Cluster cluster(options);
  RawClient client(cluster);
  client.hello();
  const std::string bomb = packed_frame(std::string(20'000'000, '\0'));
  constexpr std::uint32_t kBombs = 50;
  for (std::uint32_t i = 0; i < kBombs; ++i) call(client, 2 * i + 1, with_encoding("/test.Echo/Unary", "gzip"), bomb);
  TestCall other;
  cluster.dial().unary("/test.Echo/Unary", "x", {}, other);
  REQUIRE(cluster.until([&] { return other.done(); }));
  REQUIRE(cluster.until([&] { return client.frames(kHeaders).size() == kBombs; }));
  for (const HeaderList& answer : answer_headers(client)) {
    CHECK_EQ(value_of(answer, "grpc-status"), "8");
    CHECK_EQ(value_of(answer, "grpc-message"), "grpc: message after decompression larger than max (1000001 vs. 1000000)");
  }
  CHECK_EQ(cluster.echo.count, 1);
}

TEST_CASE("a corrupt message ends its call, and a call that ends during decompression is dropped") {
  Cluster cluster;
  RawClient client(cluster);
  client.hello();
  call(client, 1, with_encoding("/test.Echo/Unary", "gzip"), std::string("\1\0\0\0\3abc", 8));
  REQUIRE(cluster.until([&] { return client.frames(kHeaders).size() == 1; }));
  CHECK_EQ(value_of(answer_headers(client)[0], "grpc-status"), "13");
  const std::string large = packed_frame(std::string(2'000'000, 'x'));
  HeaderList hurried = with_encoding("/test.Echo/Unary", "gzip");
  hurried.emplace_back("grpc-timeout", "1n");
  for (std::uint32_t stream_id = 3; stream_id < 43; stream_id += 2) {
    call(client, stream_id, stream_id % 4 == 1 ? hurried : with_encoding("/test.Echo/Stream", "gzip"), large, stream_id % 4 == 1);
    client.send({kReset, 0, stream_id, big_endian(8, 4)});
  }
  cluster.sim.run_for(1s);
  call(client, 43, with_encoding("/test.Echo/Unary", "gzip"), packed_frame("still there"));
  REQUIRE(cluster.until([&] { return cluster.echo.count == 1; }));
  call(client, 45, with_encoding("/test.Echo/Unary", "gzip"), large);
  cluster.sim.run_for(1ms);
  client.peer.stream->finish();
  REQUIRE(cluster.until([&] { return cluster.server->connection_count() == 0; }));
}

TEST_CASE("a compressed request waits, too, while its connection has too much output") {
  ServerOptions options;
  options.output_bytes_max = 1000;
  Cluster cluster(options);
  RawClient client(cluster);
  client.hello();
  const std::string large = packed_frame(std::string(1'500'000, 'x'));  // more than one turn can decompress
  call(client, 1, with_encoding("/test.Echo/Unary", "gzip"), large);
  call(client, 3, request_headers("/test.Echo/Large"), '\0' + big_endian(6, 4) + "200000");
  REQUIRE(cluster.until([&] { return cluster.large.count == 1; }));
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.echo.count, 0);
  client.send({kWindowUpdate, 0, 3, big_endian(1U << 20U, 4)});
  client.send({kWindowUpdate, 0, 0, big_endian(1U << 20U, 4)});
  REQUIRE(cluster.until([&] { return cluster.echo.count == 1; }));
}

}  // namespace rpc::testing
