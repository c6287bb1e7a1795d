// The HTTP-only, gRPC-only and metrics listeners, and their access checks.
#include "core/node/server/http_access.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "core/etcd/testing/test_server.h"
#include "core/node/request/http_host.h"
#include "io/sim/test_programs.h"

namespace etcd {

using namespace etcd::testing;

namespace {

// Returns the whole response to this request. `head` ends with a line end.
std::string http_request(TestServer& server, std::uint16_t port, const std::string& head) {
  io::sim::testing::TestPeer peer;
  peer.stream = server.client.world().network.connect({"m1", port}, peer);
  peer.send(head + "Connection: close\r\n\r\n");
  REQUIRE(server.sim.run_until([&] { return peer.finished || peer.closed; }, 30s));
  return peer.received;
}

std::string get_page(TestServer& server, std::uint16_t port, const std::string& path, const std::string& more = "Host: a\r\n") {
  return http_request(server, port, "GET " + path + " HTTP/1.1\r\n" + more);
}

bool mentions(const std::string& answer, std::string_view text) { return answer.find(text) != std::string::npos; }

}  // namespace

TEST_CASE("the host is the part before the port") {
  struct Case {
    std::string_view header, host;
  };
  constexpr Case cases[] = {{"a.example:80", "a.example"},
                            {"a.example", "a.example"},
                            {"[::1]:2379", "::1"},
                            {"[::1]", "[::1]"},
                            {"::1", "::1"},
                            {"a:b:1", "a:b:1"},
                            {"", ""},
                            {":1", ""},
                            {"a:1]", "a:1]"},
                            {"[a]]:1", "[a]]:1"},
                            {"[a]b:1", "[a]b:1"}};
  for (const Case& c : cases) {
    CAPTURE(c.header);
    CHECK_EQ(node::host_without_port(c.header), c.host);
  }
}

TEST_CASE("all origins and hosts are allowed by default") {
  TestServer server;
  server.start();
  CHECK(mentions(get_page(server, 2379, "/version", "Host: a\r\nOrigin: http://b.example:80\r\n"), "Access-Control-Allow-Origin: *\r\n"));
  const std::string options = http_request(server, 2379, "OPTIONS /nowhere HTTP/1.1\r\nHost: a\r\n");
  CHECK(options.starts_with("HTTP/1.1 200 "));
  CHECK(mentions(options, "Access-Control-Allow-Methods: POST, GET, OPTIONS, PUT, DELETE\r\n"));
  CHECK(mentions(options, "Access-Control-Allow-Headers: accept, content-type, authorization\r\n"));
}

TEST_CASE("CORS headers allow only the origins in --cors") {
  TestServer server;
  server.config.cors_origins = {"http://a.example:80", "https://b.example:443"};
  server.start();
  const std::string known = get_page(server, 2379, "/version", "Host: a\r\nOrigin: https://b.example:443\r\n");
  CHECK(mentions(known, "Access-Control-Allow-Origin: https://b.example:443\r\n"));
  // The response is the same. The browser withholds it from the page.
  for (const char* const origin : {"Origin: http://b.example:443\r\n", "Origin: https://b.example\r\n", ""}) {
    const std::string other = get_page(server, 2379, "/version", "Host: a\r\n" + std::string(origin));
    CHECK(other.starts_with("HTTP/1.1 200 "));
    CHECK_FALSE(mentions(other, "Access-Control-"));
  }
  CHECK(
      mentions(http_request(server, 2379, "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nOrigin: http://a.example:80\r\nContent-Length: 0\r\n"),
               "Access-Control-Allow-Origin: http://a.example:80\r\n"));
}

TEST_CASE("a plain HTTP request for a host outside the whitelist is refused before any endpoint") {
  TestServer server;
  server.config.host_whitelist = {"a.example", "::1"};
  server.start();
  CHECK(get_page(server, 2379, "/health", "Host: a.example:2379\r\n").starts_with("HTTP/1.1 200 "));
  CHECK(get_page(server, 2379, "/health", "Host: [::1]:2379\r\n").starts_with("HTTP/1.1 200 "));
  for (const char* const path : {"/health", "/v3/kv/range", "/nowhere"}) {
    const std::string refused = get_page(server, 2379, path, "Host: evil.example:2379\r\n");
    CHECK(refused.starts_with("HTTP/1.1 421 Misdirected Request\r\n"));
    CHECK(mentions(refused, "\"evil.example\""));
    CHECK(mentions(refused, "--host-whitelist"));
    CHECK_FALSE(mentions(refused, "Access-Control-"));
  }
  CHECK(http_request(server, 2379, "OPTIONS / HTTP/1.1\r\nHost: b\r\n").starts_with("HTTP/1.1 421 "));
  CHECK(server.has_logged("refused an HTTP request for a host that is not in --host-whitelist"));
  CHECK(server.put("a", "calls have no host").ok());
}

TEST_CASE("the whitelist judges the host of an absolute target instead of the Host header") {
  TestServer server;
  server.config.host_whitelist = {"good"};
  server.start();
  CHECK(get_page(server, 2379, "http://good:1/version", "Host: bad\r\n").starts_with("HTTP/1.1 200 "));
  for (const char* const target : {"http://bad/version", "http://good@bad/version", "HTTPS://good:1@bad/v3/watch"}) {
    CAPTURE(target);
    CHECK(get_page(server, 2379, target, "Host: good\r\n").starts_with("HTTP/1.1 421 "));
  }
  CHECK(get_page(server, 2379, "http://bad/v3/watch", "Host: good\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n")
            .starts_with("HTTP/1.1 421 "));
  CHECK(http_request(server, 2379, "GET /version HTTP/1.0\r\n").starts_with("HTTP/1.0 421 "));
}

TEST_CASE("with HTTP-only ports the others serve only gRPC, and metrics have their own port") {
  TestServer server;
  server.config.listen_http = {{"m1", 2381}};
  server.config.listen_metrics = {{"m1", 2382}};
  server.config.host_whitelist = {"a"};
  server.start();
  CHECK(server.put("foo", "bar").ok());
  CHECK_EQ(get_page(server, 2379, "/health"), "");
  CHECK(get_page(server, 2381, "/health").starts_with("HTTP/1.1 200 "));
  CHECK(mentions(http_request(server, 2381, "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n"), "key is not provided"));
  for (const char* const path : {"/health", "/livez", "/readyz?verbose", "/readyz/linearizable_read", "/metrics"}) {
    CAPTURE(path);
    const std::string answer = get_page(server, 2382, path, "Host: any.example\r\n");
    CHECK(answer.starts_with("HTTP/1.1 200 "));
    CHECK_FALSE(mentions(answer, "Access-Control-"));
  }
  CHECK(mentions(get_page(server, 2382, "/metrics"), "grpc_server_handled_total{"));
  for (const char* const path : {"/version", "/v3/kv/range", "/"}) CHECK(get_page(server, 2382, path).starts_with("HTTP/1.1 404 "));
  CHECK(http_request(server, 2382, "OPTIONS /health HTTP/1.1\r\nHost: a\r\n").starts_with("HTTP/1.1 405 "));
  CHECK(server.has_logged("serving metrics"));
  server.stop();
}

TEST_CASE("a member without a quorum reports that on its metrics port") {
  TestServer server;
  server.config.listen_metrics = {{"m1", 2382}};
  server.config.listen_peer = {{"m1", 2380}};
  server.config.name = "m1";
  server.config.initial_advertise_peer_urls = {"http://m1:2380"};
  server.config.initial_cluster = {{"m1", {"http://m1:2380"}}, {"m2", {"http://m2:2380"}}, {"m3", {"http://m3:2380"}}};
  server.begin();
  CHECK(mentions(get_page(server, 2382, "/health"), R"({"health":"false","reason":"RAFT NO LEADER"})"));
  CHECK(get_page(server, 2382, "/livez").starts_with("HTTP/1.1 200 "));
  CHECK(mentions(get_page(server, 2382, "/metrics"), "etcd_server_has_leader 0\n"));
  CHECK_FALSE(server.ready);
}

}  // namespace etcd
