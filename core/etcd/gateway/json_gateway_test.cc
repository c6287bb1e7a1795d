// The JSON gateway of a member, asked as curl would ask it.
#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <string_view>

#include "core/etcd/testing/test_auth.h"
#include "core/etcd/testing/test_server.h"
#include "core/rpc/web_socket.h"
#include "io/sim/test_programs.h"

namespace etcd {

using namespace etcd::testing;

namespace {

struct WebCall {
  WebCall(TestServer& asked, std::string_view path, std::string_view body, std::string_view more = {}, std::string_view method = "POST")
      : server(asked) {
    peer.stream = server.client.world().network.connect(server.config.listen_client[0], peer);
    peer.send(std::string(method) + " /v3/" + std::string(path) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: " +
              std::to_string(body.size()) + "\r\n" + std::string(more) + "\r\n" + std::string(body));
  }
  // Its status and body, once it is over.
  std::string answer() {
    REQUIRE(server.sim.run_until([&] { return peer.finished || peer.closed; }, 30s));
    return peer.received.substr(9, 4) + body();
  }
  std::string body() const { return peer.received.substr(std::min(peer.received.find("\r\n\r\n"), peer.received.size() - 4) + 4); }
  bool receives(std::string_view text) {
    return server.sim.run_until([&] { return peer.received.find(text) != std::string::npos; }, 30s);
  }

  TestServer& server;
  io::sim::testing::TestPeer peer;
};

std::string post(TestServer& server, std::string_view path, std::string_view body, std::string_view more = {}) {
  std::string answer = WebCall(server, path, body, more).answer();
  // What differs between members.
  for (const std::string_view id : {"\"cluster_id\":\"", "\"member_id\":\""}) {
    const std::size_t at = answer.find(id);
    if (at != std::string::npos) answer.erase(at, answer.find(',', at) + 1 - at);
  }
  return answer;
}

}  // namespace

TEST_CASE("keys, transactions and refusals in JSON") {
  TestServer server;
  server.start();
  const std::string put = post(server, "kv/put", R"({"key":"Zm9v","value":"YmFy"})");
  CHECK_EQ(put, R"(200 {"header":{"revision":"2","raft_term":"1"}})");
  CHECK_EQ(
      post(server, "kv/range", R"({"key":"Zm9v"})"),
      R"(200 {"header":{"revision":"2","raft_term":"1"},"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}],"count":"1"})");
  CHECK_EQ(
      post(server, "kv/txn", R"({"success":[{"request_delete_range":{"key":"Zm9v"}}]})"),
      R"(200 {"header":{"revision":"3","raft_term":"1"},"succeeded":true,"responses":[{"response_delete_range":{"header":{"revision":"3"},"deleted":"1"}}]})");
  CHECK_EQ(post(server, "kv/range", "{}"), R"(400 {"code":3,"message":"etcdserver: key is not provided"})");
  CHECK_EQ(post(server, "kv/range", "x"), R"(400 {"code":3,"message":"invalid character 'x' looking for beginning of value"})");
  CHECK_EQ(post(server, "kv/nothing", "{}"), R"(404 {"code":5,"message":"Not Found"})");
  CHECK_EQ(WebCall(server, "kv/range", "", "", "GET").answer(), R"(501 {"code":12,"message":"Method Not Allowed"})");
  CHECK_EQ(post(server, "lease/revoke", R"({"ID":"7"})"), R"(404 {"code":5,"message":"etcdserver: requested lease not found"})");
  CHECK_EQ(post(server, "kv/range", R"({"key":"Zm9v"})", "Grpc-Timeout: soon\r\n"),
           R"(400 {"code":3,"message":"invalid grpc-timeout: soon"})");
}

TEST_CASE("large requests and responses are converted without stalling the loop") {
  TestServer server;
  server.start();
  std::string value;
  for (int i = 0; i < 100'000; ++i) value += "YWJj";
  CHECK_EQ(post(server, "kv/put", R"({"key":"YQ==","value":")" + value + "\"}").substr(0, 4), "200 ");
  CHECK_EQ(server.get("a").body.kvs(0).value().size(), 300'000);
  const std::string answer = post(server, "kv/range", R"({"key":"YQ=="})");
  CHECK_NE(answer.find("\"value\":\"" + value + "\""), std::string::npos);
  // One whose client goes meanwhile.
  {
    WebCall gone(server, "kv/range", R"({"key":"YQ=="})");
    server.sim.run_for(1ms);
  }
  CHECK_EQ(post(server, "kv/range", R"({"key":"Yg=="})").substr(0, 4), "200 ");
}

TEST_CASE("watchers and renewals are streams of lines") {
  TestServer server;
  server.start();
  WebCall watch(server, "watch", R"({"create_request":{"key":"Zm9v"}})");
  REQUIRE(watch.receives("\"created\":true}}\n"));
  REQUIRE(server.put("foo", "bar").ok());
  REQUIRE(watch.receives(R"("events":[{"kv":{"key":"Zm9v","create_revision":"2","mod_revision":"2","version":"1","value":"YmFy"}}]}})"));
  CHECK_NE(watch.peer.received.find("Transfer-Encoding: chunked"), std::string::npos);
  const std::string large(300'000, 'v');
  REQUIRE(server.put("foo", large).ok());
  REQUIRE(server.put("foo", "last").ok());
  REQUIRE(watch.receives(R"("value":"bGFzdA==")"));
  CHECK_GT(watch.peer.received.size(), 400'000);

  CHECK_EQ(post(server, "lease/grant", R"({"ID":"7","TTL":20})").substr(0, 4), "200 ");
  const std::string renewal = post(server, "lease/keepalive", R"({"ID":"7"}{"ID":"8"})");
  CHECK_NE(renewal.find(R"("ID":"7","TTL":"20"}})"), std::string::npos);
  CHECK_NE(renewal.find(R"("ID":"8"}})"), std::string::npos);
  CHECK_EQ(post(server, "lease/keepalive", "value=").substr(0, 4), "200 ");
  WebCall nonsense(server, "watch", "value=");
  server.sim.run_for(1s);
  CHECK(server.put("foo", "still there").ok());
}

TEST_CASE("who stops listening leaves no watcher behind, and no place in a queue") {
  TestServer server;
  server.start();
  const std::string held = WebCall(server, "lock/lock", R"({"name":"Zm9v"})").answer();
  REQUIRE_EQ(held.substr(0, 4), "200 ");
  const std::string key = held.substr(held.find("\"key\":\""));
  {
    WebCall watch(server, "watch", R"({"create_request":{"key":"Zm9v"}})");
    REQUIRE(watch.receives("\"created\":true}}\n"));
    WebCall waiting(server, "lock/lock", R"({"name":"Zm9v"})");
    REQUIRE(server.sim.run_until([&] { return server.get("foo/", "foo0").body.kvs_size() == 2; }, 30s));
    watch.peer.stream->finish();
    waiting.peer.stream->finish();
    REQUIRE(server.sim.run_until([&] { return watch.peer.finished && waiting.peer.finished; }, 30s));
  }
  CHECK_EQ(post(server, "lock/unlock", "{" + key).substr(0, 4), "200 ");
  CHECK_EQ(post(server, "lock/lock", R"({"name":"Zm9v"})").substr(0, 4), "200 ");
}

TEST_CASE("a request with a timeout gets its response by then") {
  TestServer server;
  server.start();
  REQUIRE_EQ(WebCall(server, "lock/lock", R"({"name":"Zm9v"})").answer().substr(0, 4), "200 ");
  const auto begin = server.sim.now().since_start();
  CHECK_EQ(post(server, "lock/lock", R"({"name":"Zm9v"})", "Grpc-Timeout: 700m\r\n"),
           R"(504 {"code":4,"message":"context deadline exceeded"})");
  CHECK_GE(server.sim.now().since_start() - begin, 700ms);
  CHECK_LT(server.sim.now().since_start() - begin, 1s);
}

TEST_CASE("users come with their token, and never by the name in a certificate") {
  TestAuth auth;
  auth.server.start();
  const std::string root = auth.enable();
  CHECK_EQ(post(auth.server, "kv/put", R"({"key":"YQ=="})"), R"(400 {"code":3,"message":"etcdserver: user name is empty"})");
  CHECK_EQ(post(auth.server, "kv/put", R"({"key":"YQ=="})", "Authorization: " + root + "\r\n").substr(0, 4), "200 ");
  CHECK_EQ(post(auth.server, "kv/put", R"({"key":"YQ=="})", "Authorization: Bearer " + root + "\r\n").substr(0, 4), "200 ");
  CHECK_EQ(post(auth.server, "kv/put", R"({"key":"YQ=="})", "Grpc-Metadata-Token: " + root + "\r\n").substr(0, 4), "200 ");
  WebCall wrong(auth.server, "kv/put", R"({"key":"YQ=="})", "Authorization: nonsense\r\n");
  CHECK_EQ(wrong.answer(), R"(401 {"code":16,"message":"etcdserver: invalid auth token"})");
  CHECK_NE(wrong.peer.received.find("WWW-Authenticate: etcdserver: invalid auth token"), std::string::npos);
  CHECK_NE(post(auth.server, "auth/authenticate", R"({"name":"root","password":"root"})").find("\"token\":\""), std::string::npos);
}

namespace {

struct Socket : WebCall {
  Socket(TestServer& asked, std::string_view path, std::string_view more = {})
      : WebCall(
            asked, path, "",
            "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n" +
                std::string(more),
            "GET") {}
  void send_frame(std::string_view message, int kind = 0x81) {
    std::string frame = rpc::web_socket_frame_head(rpc::WebSocketFrame::text, message.size()) + "\1\2\3\4";
    frame[0] = static_cast<char>(kind);
    frame[1] = static_cast<char>(frame[1] | 0x80);
    for (std::size_t i = 0; i < message.size(); ++i) frame.push_back(static_cast<char>(message[i] ^ static_cast<char>(1 + i % 4)));
    peer.send(frame);
  }
  bool is_over() {
    return server.sim.run_until([&] { return peer.finished || peer.closed; }, 30s);
  }
};

}  // namespace

TEST_CASE("a WebSocket client can send requests while it receives events") {
  TestServer server;
  server.start();
  Socket watch(server, "watch");
  REQUIRE(watch.receives("\r\n\r\n"));
  CHECK(watch.peer.received.starts_with("HTTP/1.1 101 Switching Protocols\r\n"));
  CHECK_NE(watch.peer.received.find("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"), std::string::npos);  // RFC 6455 §1.3
  watch.send_frame(R"({"create_request":{"key":"Zm9v"}})");
  REQUIRE(watch.receives("\"created\":true}}"));
  REQUIRE(server.put("foo", "bar").ok());
  REQUIRE(watch.receives(R"("value":"YmFy")"));
  watch.send_frame(R"({"create_request":{"key":"YQ==","watch_id":"7"}})");
  REQUIRE(watch.receives("\"watch_id\":\"7\",\"created\":true}}"));
  watch.send_frame("hello", 0x89);
  REQUIRE(watch.receives("\x8A\x05hello"));
  watch.send_frame("", 0x88);
  CHECK(watch.is_over());
  CHECK(watch.peer.received.ends_with(std::string_view("\x88\x02\x03\xE8", 4)));
  CHECK(server.put("foo", "not watched").ok());
}

TEST_CASE("a question by WebSocket is its first message, and has one answer") {
  TestServer server;
  server.start();
  Socket put(server, "kv/put");
  put.send_frame(R"({"key":"YQ==","value":"YQ=="})");
  REQUIRE(put.receives("\"revision\":\"2\""));
  CHECK(put.is_over());
  CHECK(put.peer.received.ends_with(std::string_view("\x88\x02\x03\xE8", 4)));  // or a browser calls it a failure
  Socket unknown(server, "kv/nothing");
  unknown.send_frame("{}");
  REQUIRE(unknown.receives(R"({"code":5,"message":"Not Found"})"));
  Socket nonsense(server, "watch");
  nonsense.send_frame("value=");
  nonsense.send_frame("x", 0x83);
  CHECK(nonsense.is_over());
  Socket gone(server, "kv/range");
  server.sim.run_for(1s);
  gone.peer.stream.reset();
  CHECK_EQ(WebCall(server, "watch", "", "Upgrade: websocket\r\nConnection: Upgrade\r\n", "GET").answer(),
           "400 Sec-WebSocket-Version must be 13\n");
  CHECK(server.put("a", "still there").ok());
}

TEST_CASE("the token of a page comes as a sub-protocol or as a cookie") {
  TestAuth auth;
  auth.server.start();
  const std::string root = auth.enable();
  Socket nobody(auth.server, "kv/put");
  nobody.send_frame(R"({"key":"YQ=="})");
  REQUIRE(nobody.receives("user name is empty"));
  Socket by_protocol(auth.server, "kv/put", "Sec-WebSocket-Protocol: Bearer, " + root + "\r\n");
  by_protocol.send_frame(R"({"key":"YQ=="})");
  REQUIRE(by_protocol.receives("\"revision\":"));
  CHECK_NE(by_protocol.peer.received.find("Sec-WebSocket-Protocol: Bearer\r\n"), std::string::npos);
  Socket by_cookie(auth.server, "kv/put", "Cookie: a=b; token=" + root + "\r\n");
  by_cookie.send_frame(R"({"key":"YQ=="})");
  CHECK(by_cookie.receives("\"revision\":"));
}

TEST_CASE("a transaction may be as deep in JSON as --max-txn-ops allows") {
  TestServer server;
  server.start();
  std::string txn = R"({"success":[{"request_range":{"key":"YQ=="}}]})";
  for (int depth = 1; depth < 128; ++depth) txn.insert(0, R"({"success":[{"request_txn":)").append("}]}");
  const std::string answer = post(server, "kv/txn", txn);
  CHECK_EQ(answer.substr(0, 4), "200 ");
  CHECK_NE(answer.find("response_range"), std::string::npos);
  CHECK_EQ(post(server, "kv/txn", R"({"success":[{"request_txn":)" + txn + "}]}"),
           R"(400 {"code":3,"message":"etcdserver: too many operations in txn request"})");
}

TEST_CASE("streams and WebSockets take large requests, and a large response is one chunk or one frame") {
  TestServer server;
  server.start();
  const std::string blanks(40'000, ' ');
  const std::string create = R"({"create_request":{"key":"Zm9v"})" + blanks + "}";
  WebCall lines(server, "watch", blanks + create + R"({"create_request":{"key":"YQ==","watch_id":7}})" + blanks);
  REQUIRE(lines.receives(R"("watch_id":"7","created":true}})"));
  Socket frames(server, "watch");
  frames.send_frame(create);
  REQUIRE(frames.receives(R"("created":true}})"));
  lines.peer.received.clear();
  frames.peer.received.clear();
  Socket put(server, "kv/put");
  put.send_frame(R"({"key":"Zm9v","value":")" + std::string(600'000, 'A') + "\"}");
  REQUIRE(frames.receives("AAAA"));
  frames.send_frame("meanwhile", 0x89);
  REQUIRE(frames.receives("}]}}\x8A\x09meanwhile"));
  const std::string json = frames.peer.received.substr(10, frames.peer.received.size() - 10 - 11);
  CHECK(frames.peer.received.starts_with(rpc::web_socket_frame(rpc::WebSocketFrame::text, json)));
  REQUIRE(lines.receives("}]}}\n\r\n"));
  CHECK_EQ(std::stoul(lines.peer.received, nullptr, 16), json.size() + 1);
  CHECK(lines.peer.received.ends_with("\r\n" + json + "\n\r\n"));

  std::string renewals;
  for (int i = 0; i < 3000; ++i) renewals += R"({"ID":"8"})";
  const std::string renewed = post(server, "lease/keepalive", renewals);
  CHECK_EQ(std::count(renewed.begin(), renewed.end(), '{'), 3 * 3000);
  CHECK_EQ(post(server, "election/observe", "x"), R"(400 {"code":3,"message":"invalid character 'x' looking for beginning of value"})");
}

namespace {

// Clients may have 2 MB, and HTTP clients half of that. The store has 3 MB in the keys k0 to k9.
void start_tight(TestServer& server) {
  server.config.memory_limit_bytes = 8'000'000;
  server.start();
  for (int i = 0; i < 10; ++i) REQUIRE(server.put("k" + std::to_string(i), std::string(300'000, 'x')).ok());
}

// What all clients make it hold.
double held_bytes(TestServer& server) {
  io::sim::testing::TestPeer peer;
  peer.stream = server.client.world().network.connect(server.config.listen_client[0], peer);
  peer.send("GET /metrics HTTP/1.0\r\n\r\n");
  REQUIRE(server.sim.run_until([&] { return peer.finished; }, 30s));
  REQUIRE(peer.received.starts_with("HTTP/1.0 200"));
  double sum = 0;
  for (std::size_t at = 0; (at = peer.received.find("\nlockstep_client_memory_bytes{", at + 1)) != std::string::npos;)
    sum += std::stod(peer.received.substr(peer.received.find(' ', at), 30));
  return sum;
}

}  // namespace

TEST_CASE("large JSON responses wait for memory, and unread ones do not hold up gRPC") {
  struct Case {
    std::string_view request;
    std::size_t response_bytes;
  };
  for (const Case c : {Case{R"({"key":"aw==","range_end":"bA=="})", 3'000'000}, Case{R"({"key":"azA="})", 300'000}}) {
    CAPTURE(c.request);
    TestServer server;
    start_tight(server);
    std::deque<WebCall> calls;
    for (int i = 0; i < 8; ++i) calls.emplace_back(server, "kv/range", c.request).peer.stream->pause_reading(true);
    server.sim.run_for(2s);
    CHECK_LT(held_bytes(server), static_cast<double>(1'000'000 + c.response_bytes));
    const auto began = server.sim.now();
    CHECK_EQ(server.get("k", "l").body.kvs_size(), 10);
    CHECK_EQ(post(server, "kv/put", R"({"key":"YQ=="})").substr(0, 4), "200 ");
    CHECK_LT(server.sim.now().since_start() - began.since_start(), 5s);
    while (calls.size() > 2) calls.pop_back();
    for (WebCall& call : calls) call.peer.stream->pause_reading(false);
    for (WebCall& call : calls) CHECK_GT(call.answer().size(), c.response_bytes / 3 * 4);
    server.sim.run_for(20s);
    CHECK_EQ(held_bytes(server), 0);
  }
}

TEST_CASE("JSON watchers that do not read fall behind within the limit, and get every event in the end") {
  TestServer server;
  start_tight(server);
  std::deque<WebCall> watchers;
  for (int i = 0; i < 4; ++i) {
    REQUIRE(watchers.emplace_back(server, "watch", R"({"create_request":{"key":"YQ=="}})").receives("created"));
    watchers.back().peer.stream->pause_reading(true);
  }
  constexpr int kPuts = 60;
  for (int i = 0; i < kPuts; ++i) REQUIRE(server.put("a", std::string(20'000, 'x')).ok());
  CHECK_GT(held_bytes(server), 400'000);
  CHECK_LT(held_bytes(server), 1'000'000);
  for (WebCall& watcher : watchers) watcher.peer.stream->pause_reading(false);
  server.sim.run_for(20s);
  for (const WebCall& watcher : watchers) {
    for (int i = 1; i <= kPuts; i += kPuts - 1)
      CHECK(watcher.peer.received.find("\"version\":\"" + std::to_string(i) + "\"") != std::string::npos);
  }
}

TEST_CASE("unfinished WebSocket messages are limited together, and end") {
  TestServer server;
  start_tight(server);
  std::deque<Socket> sockets;
  for (int i = 0; i < 12; ++i) sockets.emplace_back(server, "watch").send_frame(std::string(100'000, ' '), 0x01);
  server.sim.run_for(1s);
  CHECK_LT(held_bytes(server), 750'000);
  CHECK_EQ(post(server, "kv/put", R"({"key":"YQ=="})").substr(0, 4), "200 ");
  server.sim.run_for(31s);
  for (const Socket& socket : sockets) CHECK(socket.peer.received.ends_with("\x88\x02\x03\xF5"));  // 1013
  CHECK_EQ(held_bytes(server), 0);
}

TEST_CASE("who wants no gateway has none") {
  TestServer server;
  server.config.has_json_gateway = false;
  server.start();
  CHECK_EQ(post(server, "kv/put", "{}"), "404 404 page not found\n");
}

}  // namespace etcd
