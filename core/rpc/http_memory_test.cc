// The memory limit for HTTP, and for what HTTP/2 clients can make a server hold besides messages.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "core/rpc/test_programs.h"
#include "core/rpc/test_responses.h"

namespace rpc::testing {
namespace {

constexpr std::size_t kLedgerBytes = 1'000'000;
constexpr std::size_t kStalledBodyBytes = 60'000;

struct LimitedCluster : Cluster {
  explicit LimitedCluster(bool is_secure = false) : Cluster({}, 1, is_secure) {
    memory.set_bound(kLedgerBytes);
    http_memory.set_bound(kLedgerBytes);
  }
  // The status code of the response to `request`, on a new connection.
  std::string status_of(std::string_view request) {
    RawClient client(*this);
    client.peer.send(request);
    REQUIRE(until([&] { return client.peer.received.size() > 12; }));
    return client.peer.received.substr(9, 3);
  }
  bool serves_call(std::size_t size) {
    TestCall call;
    dial().unary("/test.Echo/Unary", std::string(size, 'x'), {}, call);
    REQUIRE(until([&] { return call.done(); }));
    if (!call.ok()) MESSAGE(to_text(*call.status));
    return call.ok();
  }
};

std::string put_head(std::size_t length) {
  return "PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(length) + "\r\n\r\n";
}

std::ptrdiff_t count_with_status(const std::deque<RawClient>& clients, std::string_view status) {
  return std::count_if(clients.begin(), clients.end(),
                       [&](const RawClient& one) { return one.peer.received.starts_with("HTTP/1.1 " + std::string(status)); });
}

}  // namespace

TEST_CASE("unfinished HTTP/1 bodies get at most half of the HTTP memory, time out sooner, and block no other client") {
  const std::string body(kStalledBodyBytes, 'x');
  const std::string chunked = "PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nea60\r\n";
  for (const std::string& head : {put_head(body.size() + 1), chunked}) {
    CAPTURE(head);
    LimitedCluster cluster;
    std::deque<RawClient> clients;
    for (int i = 0; i < 40; ++i) clients.emplace_back(cluster).peer.send(head + body);
    cluster.sim.run_for(1s);
    CHECK_GT(cluster.http_memory.held(), kLedgerBytes / 3);
    CHECK_LE(cluster.http_memory.held(), kLedgerBytes / 2 + 2 * body.size());
    CHECK_EQ(cluster.memory.held(), 0);
    CHECK_GE(count_with_status(clients, "429"), 30);
    CHECK(clients.back().peer.received.ends_with(R"({"code":8,"message":")" + ServerOptions().no_memory_text + R"("})"));
    CHECK(cluster.serves_call(400'000));
    CHECK_EQ(cluster.status_of(put_head(10'000) + std::string(10'000, 'x')), "200");
    cluster.sim.run_for(10s);
    CHECK_GE(count_with_status(clients, "408"), 1);
    CHECK_EQ(cluster.status_of(put_head(body.size()) + body), "200");
    clients.clear();
    CHECK(cluster.until([&] { return cluster.http_memory.held() == 0; }));
  }
}

TEST_CASE("unfinished HTTP/1 headers are limited too, and a small request is served when they reach the limit") {
  LimitedCluster cluster;
  std::deque<RawClient> clients;
  for (int i = 0; i < 100; ++i) clients.emplace_back(cluster).peer.send("GET /echo HTTP/1.1\r\nX: " + std::string(15'000, 'x'));
  cluster.sim.run_for(1s);
  CHECK_LE(cluster.http_memory.exceeded(), 16'000);
  CHECK_GE(count_with_status(clients, "429"), 30);
  CHECK_EQ(cluster.status_of("GET /echo HTTP/1.1\r\nHost: a\r\n\r\n"), "200");
}

TEST_CASE("a server without a MemoryLedger for HTTP has its own limit") {
  Cluster cluster;
  const Server server(cluster.server_node.world(), {});
  CHECK_EQ(server.http_memory().bound(), 16U << 20U);
}

TEST_CASE("pipelined requests wait in the client's socket") {
  LimitedCluster cluster;
  RawClient client(cluster);
  std::string requests;
  for (int i = 0; i < 3000; ++i) requests += "GET /echo HTTP/1.1\r\nHost: a\r\n\r\n";
  client.peer.send(requests);
  std::uint64_t most = 0;
  REQUIRE(cluster.until([&] {
    most = std::max(most, cluster.http_memory.held(io::MemoryUse::requests));
    return cluster.echo_page.count == 3000;
  }));
  CHECK_LE(most, 3 * kFreeHttpBytes);
}

TEST_CASE("unread responses are limited in total, and their clients lose their connections") {
  LimitedCluster cluster;
  std::deque<RawClient> clients;
  for (int i = 0; i < 10; ++i) {
    clients.emplace_back(cluster).peer.stream->pause_reading(true);
    for (int j = 0; j < 10; ++j) clients.back().peer.send("GET /large?size=600000 HTTP/1.1\r\nHost: a\r\n\r\n");
  }
  cluster.sim.run_for(1s);
  CHECK(cluster.http_memory.is_full());
  CHECK_LE(cluster.http_memory.exceeded(), 601'000);
  CHECK_EQ(cluster.status_of("GET /large?size=600000 HTTP/1.1\r\nHost: a\r\n\r\n"), "429");
  CHECK_EQ(cluster.status_of("GET /large?size=100 HTTP/1.1\r\nHost: a\r\n\r\n"), "200");
  CHECK(cluster.serves_call(400'000));
  cluster.sim.run_for(31s);
  CHECK_EQ(cluster.http_memory.held(), 0);
}

TEST_CASE("unfinished HTTP/2 bodies are limited across connections, by the HTTP memory limit") {
  LimitedCluster cluster(true);
  std::deque<RawClient> clients;
  for (int i = 0; i < 40; ++i) {
    RawClient& client = clients.emplace_back(cluster);
    client.hello();
    client.send({kHeaders, kEndHeaders, 1, header_block({{":method", "PUT"}, {":path", "/echo"}})});
    for (int j = 0; j < 4; ++j) client.send({kData, 0, 1, std::string(kStalledBodyBytes / 4, 'x')});
  }
  cluster.sim.run_for(1s);
  CHECK_GT(cluster.http_memory.held(), kLedgerBytes / 3);
  CHECK_LE(cluster.http_memory.held(), kLedgerBytes / 2 + 2 * kStalledBodyBytes);
  CHECK_EQ(cluster.memory.held(), 0);
  CHECK_EQ(value_of(answer_headers(clients.back()).at(0), ":status"), "429");
  CHECK(cluster.serves_call(400'000));
}

TEST_CASE("large unfinished gRPC requests on many connections leave room for small calls") {
  LimitedCluster cluster;
  std::deque<TestCall> calls(40);
  for (TestCall& call : calls) {
    Channel& channel = cluster.dial();
    channel.open_stream("/test.Echo/Unary", {}, call);
    channel.send_begin(call, std::string(kStalledBodyBytes, 'x'), 1);
  }
  cluster.sim.run_for(1s);
  CHECK_LE(cluster.memory.held(), kLedgerBytes / 2 + 2 * kStalledBodyBytes);
  CHECK(cluster.serves_call(10'000));
  cluster.channels.clear();
}

TEST_CASE("very many open streams, and streams with large headers, are counted and refused") {
  struct Case {
    std::uint32_t streams;
    int headers;
  };
  for (const Case c : {Case{1000, 0}, Case{60, 100}}) {
    CAPTURE(c.streams);
    LimitedCluster cluster;
    RawClient client(cluster);
    client.hello();
    auto headers = request_headers("/test.Echo/Stream");
    for (int i = 0; i < c.headers; ++i) headers.emplace_back("x", std::string(120, 'x'));
    for (std::uint32_t i = 0; i < c.streams; ++i) client.send({kHeaders, kEndHeaders, 2 * i + 1, header_block(headers)});
    cluster.sim.run_for(1s);
    CHECK_GT(cluster.streams.receivers.size(), c.streams / 4);
    CHECK_LT(cluster.streams.receivers.size(), c.streams * 3 / 4);
    CHECK_EQ(value_of(answer_headers(client).back(), "grpc-status"), "8");
    CHECK_FALSE(cluster.memory.is_short());
    CHECK(cluster.serves_call(10'000));
  }
}

TEST_CASE("requests that wait behind unread responses are limited") {
  LimitedCluster cluster;
  RawClient client(cluster);
  client.hello();
  client.request(1, request_headers("/test.Echo/Large"), "300000");
  for (std::uint32_t stream_id = 3; stream_id < 60; stream_id += 2) {
    client.send({kHeaders, kEndHeaders, stream_id, header_block(request_headers("/test.Echo/Unary"))});
    client.send({kData, 0, stream_id, '\0' + big_endian(1'000'000, 4)});
  }
  for (std::uint32_t stream_id = 3; stream_id < 60; stream_id += 2) {
    for (int i = 0; i < 4; ++i) client.send({kData, 0, stream_id, std::string(15'000, 'x')});
  }
  cluster.sim.run_for(1s);
  CHECK_GT(cluster.memory.held(io::MemoryUse::requests), kLedgerBytes / 3);
  CHECK_EQ(cluster.memory.exceeded(), 0);
}

}  // namespace rpc::testing
