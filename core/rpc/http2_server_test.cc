// Plain HTTP over HTTP/2, sharing a TLS connection with gRPC calls: routing, bodies, timeouts, flow control and memory.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "core/rpc/http_syntax.h"
#include "core/rpc/test_programs.h"
#include "core/rpc/test_responses.h"
#include "property_tests/property.h"

namespace rpc::testing {
namespace {

struct SecureCluster : Cluster {
  explicit SecureCluster(ServerOptions options = {}, std::uint64_t seed = 1) : Cluster(std::move(options), seed, true) {}
};

HeaderList page_headers(std::string_view method, std::string_view path) {
  return {{":method", std::string(method)}, {":scheme", "https"}, {":authority", "server:2379"}, {":path", std::string(path)}};
}

HeaderList page_headers(std::string_view method, std::string_view path, std::string_view name, std::string_view value) {
  HeaderList headers = page_headers(method, path);
  headers.emplace_back(name, value);
  return headers;
}

struct PageAnswer {
  HeaderList headers;
  std::string status, body;
  bool is_over = false;  // the response is complete
};

struct PageClient : RawClient {
  explicit PageClient(Cluster& home, std::uint16_t port = Cluster::kPort) : RawClient(home, port) { hello(); }
  void begin(std::uint32_t stream_id, const HeaderList& headers) { send({kHeaders, kEndHeaders, stream_id, header_block(headers)}); }
  void send_request(std::uint32_t stream_id, const HeaderList& headers) {
    send({kHeaders, static_cast<std::uint8_t>(kEndHeaders | kEndStream), stream_id, header_block(headers)});
  }
  void get(std::uint32_t stream_id, std::string_view path) { send_request(stream_id, page_headers("GET", path)); }
  void put(std::uint32_t stream_id, std::string_view path, std::string_view body) {
    begin(stream_id, page_headers("PUT", path));
    send({kData, kEndStream, stream_id, std::string(body)});
  }
  void open_window(std::uint32_t stream_id, std::uint32_t size) { send({kWindowUpdate, 0, stream_id, big_endian(size, 4)}); }

  std::size_t body_size(std::uint32_t stream_id) const {
    std::size_t size = 0;
    for (const Frame& frame : frames(kData)) size += frame.stream_id == stream_id ? frame.payload.size() : 0;
    return size;
  }
  // The part of the response that has arrived.
  PageAnswer so_far(std::uint32_t stream_id) const {
    PageAnswer answer;
    const std::vector<HeaderList> all = answer_headers(*this);
    const std::vector<Frame> heads = frames(kHeaders);
    for (std::size_t i = 0; i < heads.size(); ++i) {
      if (heads[i].stream_id != stream_id) continue;
      answer.headers = all[i];
      answer.is_over = (heads[i].flags & kEndStream) != 0;
    }
    for (const Frame& frame : frames(kData)) {
      if (frame.stream_id != stream_id) continue;
      answer.body += frame.payload;
      answer.is_over = answer.is_over || (frame.flags & kEndStream) != 0;
    }
    answer.status = value_of(answer.headers, ":status");
    return answer;
  }
  PageAnswer answer(std::uint32_t stream_id) {
    REQUIRE(cluster.until([&] { return so_far(stream_id).is_over; }));
    return so_far(stream_id);
  }
  bool is_reset(std::uint32_t stream_id, std::uint32_t code) const {
    const std::vector<Frame> resets = frames(kReset);
    return std::any_of(resets.begin(), resets.end(),
                       [&](const Frame& frame) { return frame.stream_id == stream_id && frame.payload == big_endian(code, 4); });
  }
};

TEST_CASE("HTTP requests and gRPC calls share one connection") {
  SecureCluster cluster;
  PageClient client(cluster);
  client.request(1, request_headers("/test.Echo/Keep"), "x");
  client.get(3, "/echo?a=b");
  client.get(5, "/nowhere");
  client.put(7, "/%65cho", "body");
  client.request(9, request_headers("/test.Echo/Unary"), "called");
  client.get(11, "/test.Echo/Unary");
  const std::string block = header_block(page_headers("GET", "/echo?in=pieces"));
  client.send({kHeaders, kEndStream, 13, block.substr(0, 20)});
  client.send({9, kEndHeaders, 13, block.substr(20)});  // CONTINUATION
  CHECK_EQ(client.answer(3).status, "200");
  CHECK_EQ(client.answer(3).body, "GET /echo?a=b ");
  CHECK_EQ(client.answer(5).status, "404");
  CHECK_EQ(client.answer(5).body, "404 page not found\n");
  CHECK_EQ(client.answer(7).body, "PUT /echo? body");
  CHECK_EQ(value_of(client.answer(9).headers, "grpc-status"), "0");
  CHECK(client.answer(9).body.ends_with("called"));
  CHECK_EQ(client.answer(11).status, "404");
  CHECK_EQ(client.answer(13).body, "GET /echo?in=pieces ");
  CHECK_FALSE(client.so_far(1).is_over);
  cluster.keeper.answer_all();
  CHECK_EQ(value_of(client.answer(1).headers, "grpc-status"), "0");
}

TEST_CASE("without TLS, HTTP/2 serves only gRPC") {
  Cluster cluster;
  PageClient client(cluster);
  client.get(1, "/echo");
  CHECK_EQ(client.answer(1).status, "415");
  CHECK_EQ(cluster.echo_page.count, 0);
}

TEST_CASE("the content type selects gRPC or plain HTTP") {
  struct Case {
    std::string_view type, status;
    bool is_page;
  };
  constexpr Case cases[] = {{"application/grpc", "405", false},     {"application/grpc+proto", "405", false},
                            {"application/grpc-web", "415", false}, {"x-application/grpc", "415", false},
                            {"application/json", "200", true},      {"application/GRPC", "200", true}};
  SecureCluster cluster;
  PageClient client(cluster);
  std::uint32_t stream_id = 1;
  for (const Case& c : cases) {
    CAPTURE(c.type);
    client.send_request(stream_id, page_headers("GET", "/echo", "content-type", c.type));
    const PageAnswer answer = client.answer(stream_id);
    CHECK_EQ(answer.status, c.status);
    CHECK_EQ(answer.body.empty(), !c.is_page);
    CHECK_EQ(value_of(answer.headers, "grpc-status") == "none", c.is_page);
    stream_id += 2;
  }
}

TEST_CASE("an HTTP-only TLS listener treats calls as HTTP requests, and a gRPC-only one serves no HTTP") {
  SecureCluster cluster;
  PageClient pages(cluster, Cluster::kPagePort);
  pages.get(1, "/echo");
  CHECK_EQ(pages.answer(1).status, "200");
  pages.request(3, request_headers("/test.Echo/Unary"), "x");
  CHECK_EQ(pages.answer(3).status, "404");
  CHECK_EQ(pages.answer(3).body, "404 page not found\n");
  PageClient calls(cluster, Cluster::kCallPort);
  calls.get(1, "/echo");
  CHECK_EQ(calls.answer(1).status, "415");
  calls.request(3, request_headers("/test.Echo/Unary"), "x");
  CHECK_EQ(value_of(calls.answer(3).headers, "grpc-status"), "0");
  CHECK_EQ(cluster.echo.count, 1);
}

TEST_CASE("a response has the same headers as over HTTP/1") {
  TestAccess access;
  ServerOptions options;
  options.http_access = &access;
  SecureCluster cluster(options);
  for (const std::string_view asked : {"GET /echo", "GET /nowhere", "HEAD /echo", "HEAD /nowhere", "OPTIONS /anywhere", "OPTIONS *"}) {
    CAPTURE(asked);
    const std::string_view method = asked.substr(0, asked.find(' '));
    const std::string_view path = asked.substr(method.size() + 1);
    RawClient old(cluster);
    old.peer.send(std::string(asked) + " HTTP/1.1\r\nHost: server:2379\r\nConnection: close\r\n\r\n");
    REQUIRE(cluster.until([&] { return old.is_over(); }));
    PageClient client(cluster);
    client.send_request(1, page_headers(method, path));
    const PageAnswer answer = client.answer(1);
    std::string as_http1 = "HTTP/1.1 " + answer.status + ' ' + std::string(http_reason(std::stoi(answer.status))) + "\r\n";
    for (std::size_t i = 1; i < answer.headers.size(); ++i) as_http1 += answer.headers[i].first + ": " + answer.headers[i].second + "\r\n";
    as_http1 += "connection: close\r\n\r\n" + answer.body;
    CHECK_EQ(base::lower(as_http1), base::lower(old.peer.received));
    CHECK_EQ(value_of(answer.headers, "access-control-allow-origin"), "*");
  }
}

TEST_CASE("the refusal of an HTTP/2 request from a web page has the CORS headers") {
  TestAccess access;
  ServerOptions options;
  options.http_access = &access;
  SecureCluster cluster(options);
  PageClient client(cluster);
  HeaderList headers = page_headers("PUT", "/echo", "origin", "http://shop");
  client.begin(1, headers);
  for (int i = 0; i < 7; ++i) client.send({kData, 0, 1, std::string(10'000, 'x')});
  headers.emplace_back("content-length", "100000");
  client.begin(3, headers);
  client.begin(5, page_headers("PUT", "/echo", "content-length", "100000"));
  for (const std::uint32_t stream_id : {1U, 3U, 5U}) {
    const PageAnswer answer = client.answer(stream_id);
    CHECK_EQ(answer.status, "413");
    CHECK_EQ(value_of(answer.headers, "access-control-allow-origin"), stream_id == 5 ? "none" : "*");
  }
}

TEST_CASE("a handler sees the same request as over HTTP/1") {
  SecureCluster cluster;
  PageClient client(cluster);
  client.send_request(1, page_headers("GET", "/echo", "accept", "*/*"));
  client.answer(1);
  REQUIRE_EQ(cluster.echo_page.headers.size(), 2);
  CHECK_EQ(cluster.echo_page.headers[0].name + '=' + cluster.echo_page.headers[0].value, "accept=*/*");
  CHECK_EQ(cluster.echo_page.headers[1].name + '=' + cluster.echo_page.headers[1].value, "host=server:2379");
}

TEST_CASE("an invalid request gets an error response, and the connection stays open") {
  const auto without = [](std::string_view name) {
    HeaderList headers = page_headers("GET", "/echo");
    std::erase_if(headers, [&](const auto& header) { return header.first == name; });
    return headers;
  };
  const auto with = [](std::string_view name, std::string_view value) { return page_headers("GET", "/echo", name, value); };
  HeaderList many = page_headers("GET", "/echo");
  for (int i = 0; i < 101; ++i) many.emplace_back("x", "y");
  HeaderList large = page_headers("GET", "/echo");
  for (int i = 0; i < 80; ++i) large.emplace_back(std::string(100, 'x'), std::string(100, 'y'));
  const HeaderList late = {{":method", "GET"}, {"accept", "*/*"}, {":path", "/echo"}};
  struct Case {
    std::string_view name;
    HeaderList headers;
    std::string_view status;
  };
  const Case cases[] = {{"no method", without(":method"), "400"},
                        {"no path", without(":path"), "400"},
                        {"no host is no reason", without(":authority"), "200"},
                        {"nor is one that is said twice", with("host", "server:2379"), "200"},
                        {"two hosts", with("host", "other"), "400"},
                        {"no proper host", {{":method", "GET"}, {":path", "/echo"}, {"host", "a/b"}}, "400"},
                        {"two paths", {{":method", "GET"}, {":path", "/echo"}, {":path", "/echo"}}, "400"},
                        {"an unknown pseudo-header", {{":method", "GET"}, {":path", "/echo"}, {":status", "200"}}, "400"},
                        {"a pseudo-header behind a header", late, "400"},
                        {"a broken escape", page_headers("GET", "/%zz"), "400"},
                        {"a relative path", page_headers("GET", "echo"), "400"},
                        {"a capital letter", with("Accept", "*/*"), "400"},
                        {"an empty name", with("", "x"), "400"},
                        {"a line end", with("accept", "a\r\nb: c"), "400"},
                        {"a header of HTTP/1", with("connection", "close"), "400"},
                        {"another one", with("transfer-encoding", "chunked"), "400"},
                        {"trailers are welcome", with("te", "trailers"), "200"},
                        {"other codings are not", with("te", "gzip"), "400"},
                        {"what may not be expected", with("expect", "wonders"), "417"},
                        {"no proper length", with("content-length", "-1"), "400"},
                        {"a body that does not come", with("content-length", "1"), "400"},
                        {"too many headers", many, "431"},
                        {"too large a head", large, "431"}};
  SecureCluster cluster;
  PageClient client(cluster);
  std::uint32_t stream_id = 1;
  int served = 0;
  for (const Case& c : cases) {
    CAPTURE(c.name);
    client.send_request(stream_id, c.headers);
    const PageAnswer answer = client.answer(stream_id);
    CHECK_EQ(answer.status, c.status);
    CHECK_EQ(answer.body.starts_with(std::string(c.status) + ' '), c.status != "200");
    if (c.status == "200") ++served;
    CHECK_EQ(cluster.echo_page.count, served);
    stream_id += 2;
  }
  client.send_request(stream_id, page_headers("HEAD", "/%zz"));
  CHECK_EQ(client.answer(stream_id).status, "400");
  CHECK_EQ(client.answer(stream_id).body, "");
}

TEST_CASE("a body is limited in size, and the stream is reset to stop the rest") {
  SecureCluster cluster;
  PageClient client(cluster);
  const std::string body(60'000, 'x');
  client.begin(1, page_headers("PUT", "/echo"));
  for (std::size_t at = 0; at < body.size(); at += 10'000) client.send({kData, 0, 1, body.substr(at, 10'000)});
  client.send({kData, kEndStream, 1, ""});
  CHECK_EQ(client.answer(1).body, "PUT /echo? " + body);
  client.begin(3, page_headers("PUT", "/echo", "content-length", "100000"));
  CHECK_EQ(client.answer(3).status, "413");
  client.begin(5, page_headers("PUT", "/echo"));
  for (int i = 0; i < 7; ++i) client.send({kData, 0, 5, std::string(10'000, 'x')});
  CHECK_EQ(client.answer(5).status, "413");
  CHECK(cluster.until([&] { return client.is_reset(3, 0) && client.is_reset(5, 0); }));  // NO_ERROR
  CHECK_EQ(cluster.echo_page.count, 1);
}

TEST_CASE("100 Continue is sent unless the body has already arrived") {
  SecureCluster cluster;
  PageClient client(cluster);
  client.begin(1, page_headers("PUT", "/echo", "expect", "100-continue"));
  REQUIRE(cluster.until([&] { return client.so_far(1).status == "100"; }));
  CHECK_FALSE(client.so_far(1).is_over);
  client.send({kData, kEndStream, 1, "body"});
  CHECK_EQ(client.answer(1).status, "200");
  CHECK_EQ(client.answer(1).body, "PUT /echo? body");
  client.peer.send(encode({kHeaders, kEndHeaders, 3, header_block(page_headers("PUT", "/echo", "expect", "100-continue"))}) +
                   encode({kData, kEndStream, 3, "body"}));
  CHECK_EQ(client.answer(3).body, "PUT /echo? body");
  CHECK_EQ(client.frames(kHeaders).size(), 3);
}

TEST_CASE("a client that trickles its body times out, and others are served meanwhile") {
  SecureCluster cluster;
  PageClient client(cluster);
  client.begin(1, page_headers("PUT", "/echo"));
  client.begin(3, page_headers("PUT", "/echo"));  // its body never arrives
  client.get(5, "/keep?1");
  for (int i = 0; i < 29; ++i) {
    client.send({kData, 0, 1, "x"});
    cluster.sim.run_for(1s);
  }
  CHECK_FALSE(client.so_far(1).is_over);
  client.get(7, "/echo");
  CHECK_EQ(client.answer(7).status, "200");
  CHECK_EQ(client.answer(1).status, "408");
  CHECK_EQ(client.answer(3).status, "408");
  cluster.sim.run_for(10min);
  CHECK_FALSE(client.so_far(5).is_over);
  cluster.page_keeper.answer_all();
  CHECK_EQ(client.answer(5).body, "1");
}

TEST_CASE("a response that is larger than the window arrives as the client opens it") {
  SecureCluster cluster;
  PageClient client(cluster);
  client.open_window(0, 10'000'000);
  client.get(1, "/large?size=1000000");
  client.get(3, "/echo");
  CHECK_EQ(client.answer(3).status, "200");
  cluster.sim.run_for(1s);
  CHECK_EQ(client.body_size(1), 65'535);
  CHECK_EQ(value_of(client.so_far(1).headers, "content-length"), "1000000");
  client.open_window(1, 100'000);
  cluster.sim.run_for(1s);
  CHECK_EQ(client.body_size(1), 165'535);
  client.open_window(1, 1'000'000);
  CHECK_EQ(client.answer(1).body, std::string(1'000'000, 'x'));
}

TEST_CASE("a client that resets a request ends that one alone") {
  SecureCluster cluster;
  PageClient client(cluster);
  const auto reset = [&](std::uint32_t stream_id) { client.send({kReset, 0, stream_id, big_endian(8, 4)}); };  // CANCEL
  client.get(1, "/keep?1");
  client.get(3, "/keep?3");
  client.begin(5, page_headers("PUT", "/keep"));
  client.send({kData, 0, 5, "half"});
  client.get(7, "/large?size=1000000");
  REQUIRE(cluster.until([&] { return client.body_size(7) > 10'000; }));
  for (const std::uint32_t stream_id : {1U, 5U, 7U}) reset(stream_id);
  REQUIRE(cluster.until([&] { return cluster.page_keeper.kept[0].is_cancelled; }));
  cluster.sim.run_for(1s);
  REQUIRE_EQ(cluster.page_keeper.kept.size(), 2);
  CHECK_FALSE(cluster.page_keeper.kept[1].is_cancelled);
  cluster.page_keeper.answer_all();
  client.open_window(0, 1'000'000);
  CHECK_EQ(client.answer(3).body, "3");
}

TEST_CASE("a server that drains lets requests end, and one that is destroyed cancels them") {
  SecureCluster cluster;
  PageClient client(cluster), other(cluster);
  client.get(1, "/keep?1");
  client.begin(3, page_headers("PUT", "/echo"));
  REQUIRE(cluster.until([&] { return cluster.page_keeper.kept.size() == 1; }));
  io::sim::testing::Waiter drained;
  cluster.server->drain(drained);
  REQUIRE(cluster.until([&] { return client.frames(kPing).size() == 1; }));
  client.send({kPing, kAck, 0, client.frames(kPing)[0].payload});
  other.send({kPing, kAck, 0, client.frames(kPing)[0].payload});
  REQUIRE(cluster.until([&] { return client.frames(kGoaway).size() == 2 && other.is_over(); }));
  CHECK_FALSE(drained.done());
  client.send({kData, kEndStream, 3, "body"});
  CHECK_EQ(client.answer(3).body, "PUT /echo? body");
  cluster.page_keeper.answer_all();
  CHECK_EQ(client.answer(1).body, "1");
  CHECK(cluster.until([&] { return drained.done(); }));

  SecureCluster destroyed;
  PageClient left(destroyed);
  left.get(1, "/keep?1");
  REQUIRE(destroyed.until([&] { return destroyed.page_keeper.kept.size() == 1; }));
  destroyed.server.reset();
  CHECK(destroyed.page_keeper.kept[0].is_cancelled);
}

TEST_CASE("the memory of requests and responses is counted and released") {
  SecureCluster cluster;
  const io::MemoryLedger& memory = cluster.http_memory;
  PageClient client(cluster);
  client.open_window(0, 10'000'000);
  client.begin(1, page_headers("PUT", "/keep"));
  client.send({kData, 0, 1, std::string(10'000, 'x')});
  REQUIRE(cluster.until([&] { return memory.held(io::MemoryUse::requests) > 10'000; }));
  client.send({kData, kEndStream, 1, ""});
  REQUIRE(cluster.until([&] { return cluster.page_keeper.kept.size() == 1; }));
  CHECK_GT(memory.held(io::MemoryUse::requests), 10'000);
  client.get(3, "/large?size=1000000");
  REQUIRE(cluster.until([&] { return client.body_size(3) == 65'535; }));
  CHECK_EQ(memory.held(io::MemoryUse::output), 1'000'000 - 65'535);
  cluster.page_keeper.answer_all();
  client.answer(1);
  CHECK_EQ(memory.held(io::MemoryUse::requests), 0);
  client.send({kReset, 0, 3, big_endian(8, 4)});
  CHECK(cluster.until([&] { return memory.held() == 0; }));
}

TEST_CASE("requests that hold too much together are refused") {
  ServerOptions options;
  options.receive_bytes_max = 1000;
  options.unfinished_bytes_max = 100'000;
  SecureCluster cluster(options);
  PageClient client(cluster);
  for (std::uint32_t stream_id = 1; stream_id < 9; stream_id += 2) {
    client.begin(stream_id, page_headers("PUT", "/echo"));
    client.send({kData, 0, stream_id, std::string(16'000, 'x')});
    client.send({kData, 0, stream_id, std::string(10'000, 'x')});
  }
  CHECK_EQ(client.answer(7).status, "503");
  for (const std::uint32_t stream_id : {1U, 3U, 5U}) {
    client.send({kData, kEndStream, stream_id, ""});
    REQUIRE(cluster.until([&] { return client.so_far(stream_id).status == "200"; }));
  }
}

TEST_CASE("a client that does not read is served only up to a limit, and gets all responses later") {
  ServerOptions options;
  options.output_bytes_max = 4U << 20U;
  SecureCluster cluster(options);
  PageClient slow(cluster);
  slow.peer.stream->pause_reading(true);
  slow.open_window(0, 0x7FFF0000);
  slow.send({kSettings, 0, 0, big_endian(4, 2) + big_endian(0x7FFFFFFF, 4)});  // INITIAL_WINDOW_SIZE
  constexpr int kRequests = 30;
  for (std::uint32_t i = 0; i < kRequests; ++i) slow.get(2 * i + 1, "/large?size=1000000");
  cluster.sim.run_for(60s);
  CHECK_GE(cluster.large_page.count, 4);
  CHECK_LE(cluster.large_page.count, 6);
  slow.peer.stream->pause_reading(false);
  REQUIRE(cluster.until([&] { return slow.peer.received.size() > kRequests * 1'000'000U; }, 60s));
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.large_page.count, kRequests);
  for (std::uint32_t i = 0; i < kRequests; ++i) CHECK_EQ(slow.body_size(2 * i + 1), 1'000'000);
}

TEST_CASE("a response can be streamed over HTTP/2 alongside others") {
  SecureCluster cluster;
  PageClient client(cluster);
  client.get(1, "/parts/3?size=5");
  client.get(3, "/echo");
  REQUIRE(cluster.until([&] { return client.so_far(1).is_over && client.so_far(3).is_over; }));
  CHECK_EQ(client.so_far(1).body, "cccccbbbbbaaaaa");
  client.get(5, "/parts/1000000?size=30000");
  REQUIRE(cluster.until([&] { return client.body_size(5) > 50'000; }));  // its window ends there
  cluster.sim.run_for(1s);
  CHECK_GE(cluster.parts_page.answers.back().left, 999'990);
  client.send({kReset, 0, 5, big_endian(8, 4)});
  CHECK(cluster.until([&] { return cluster.parts_page.answers.back().call == nullptr; }));
}

PROPERTY("random frames neither crash an HTTP server nor leak") {
  property_tests::property("garbage, then a request from another client", [](std::uint64_t seed) {
    SecureCluster cluster({}, seed);
    std::string bytes = std::string(kPreface) + encode({kSettings, 0, 0, ""});
    std::uint32_t newest = 1;
    for (const std::uint8_t kind : *rc::gen::container<std::vector<std::uint8_t>>(rc::gen::arbitrary<std::uint8_t>())) {
      const auto flags = *rc::gen::arbitrary<std::uint8_t>();
      const auto stream_id = *rc::gen::inRange<std::uint32_t>(0, 8) * 2 + 1;
      const std::string_view path =
          std::vector<std::string_view>{"/echo", "/keep", "/large?size=100000", "/nowhere", "/parts/9"}[kind / 8U % 5U];
      switch (kind % 8U) {
        case 0: bytes += encode({static_cast<std::uint8_t>(kind / 8U % 11U), flags, stream_id, *rc::gen::arbitrary<std::string>()}); break;
        case 1: bytes += encode({kReset, 0, stream_id, big_endian(8, 4)}); break;
        case 2:
        case 3: bytes += encode({kData, static_cast<std::uint8_t>(flags % 2U), stream_id, "some"}); break;
        case 4: bytes += encode({kHeaders, kEndHeaders, newest, header_block(request_headers("/test.Echo/Keep"))}); break;
        case 5: bytes += encode({kHeaders, kEndHeaders, newest, header_block(page_headers("PUT", path))}); break;
        default:
          bytes += encode({kHeaders, kEndHeaders | kEndStream, newest, header_block(page_headers(kind > 200 ? "HEAD" : "GET", path))});
          break;
      }
      if (kind % 8U >= 4U) newest += 2;
    }
    RawClient client(cluster);
    client.peer.send(bytes);
    cluster.sim.run_for(20ms);
    cluster.page_keeper.answer_all();
    PageClient other(cluster);
    other.get(1, "/echo");
    RC_ASSERT(cluster.until([&] { return other.so_far(1).is_over; }));
    client.peer.stream->finish();
    other.peer.stream->finish();
    RC_ASSERT(cluster.until([&] { return cluster.server->connection_count() == 0; }, 15s));
    for (const PageKeeper::Kept& kept : cluster.page_keeper.kept) RC_ASSERT(kept.call == nullptr);
  });
}

}  // namespace
}  // namespace rpc::testing
