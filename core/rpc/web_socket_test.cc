#include "core/rpc/web_socket.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "property_tests/property.h"

namespace rpc {

namespace {

// Records the callbacks as text.
struct Heard final : WebSocketListener {
  void on_socket_message(std::string_view message) override { words += "[" + std::string(message) + "]"; }
  void on_socket_ping(std::string_view payload) override { words += "ping:" + std::string(payload) + ";"; }
  void on_socket_close(std::uint16_t code) override { words += "close " + std::to_string(code); }
  std::string words;
};

// Returns a masked frame, as a client sends it.
std::string masked(int first, std::string_view payload) {
  std::string frame(1, static_cast<char>(first));
  if (payload.size() < 126) {
    frame.push_back(static_cast<char>(0x80U | payload.size()));
  } else {
    frame.push_back(static_cast<char>(0xFEU));
    frame.push_back(static_cast<char>(payload.size() >> 8U));
    frame.push_back(static_cast<char>(payload.size()));
  }
  const std::string mask = "\x12\x34\x56\x78";
  frame += mask;
  for (std::size_t i = 0; i < payload.size(); ++i) frame.push_back(static_cast<char>(payload[i] ^ mask[i % 4]));
  return frame;
}

std::string heard(const std::string& bytes, std::size_t piece = std::string::npos) {
  Heard listener;
  WebSocketReader reader(200, listener);
  for (std::size_t at = 0; at < bytes.size(); at += std::min(piece, bytes.size())) reader.feed(std::string_view(bytes).substr(at, piece));
  return listener.words;
}

}  // namespace

TEST_CASE("frames of a client, good and bad") {
  const std::string large(150, 'x');
  struct Case {
    std::string name, bytes, words;
  };
  const Case cases[] = {
      {"a text", masked(0x81, "hello"), "[hello]"},
      {"bytes count as well", masked(0x82, "hello"), "[hello]"},
      {"a longer one", masked(0x81, large), "[" + large + "]"},
      {"nothing", masked(0x81, ""), "[]"},
      {"in parts, with a ping between them", masked(0x01, "a") + masked(0x89, "p") + masked(0x00, "b") + masked(0x80, "c"), "ping:p;[abc]"},
      {"a pong is no news", masked(0x8A, "p") + masked(0x81, "a"), "[a]"},
      {"goodbye, and nothing after it", masked(0x88, "\x03\xE8") + masked(0x81, "a"), "close 1000"},
      {"too large", masked(0x81, std::string(201, 'x')), "close 1009"},
      {"too large in parts", masked(0x01, large) + masked(0x80, large), "close 1009"},
      {"not masked", std::string("\x81\x01x", 3), "close 1002"},
      {"an extension", masked(0xC1, "a"), "close 1002"},
      {"an unknown kind", masked(0x83, "a"), "close 1002"},
      {"the rest of nothing", masked(0x80, "a"), "close 1002"},
      {"a text within a text", masked(0x01, "a") + masked(0x81, "b"), "close 1002"},
      {"a ping in parts", masked(0x09, "a"), "close 1002"},
      {"a large ping", masked(0x89, large), "close 1002"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    CHECK_EQ(heard(c.bytes), c.words);
    CHECK_EQ(heard(c.bytes, 1), c.words);
  }
}

TEST_CASE("frames of a server") {
  CHECK_EQ(web_socket_frame(WebSocketFrame::text, "hi"), std::string("\x81\x02hi"));
  CHECK_EQ(web_socket_frame(WebSocketFrame::text, std::string(200, 'x')).substr(0, 4), std::string("\x81\x7E\x00\xC8", 4));
  CHECK_EQ(web_socket_frame(WebSocketFrame::text, std::string(70'000, 'x')).substr(0, 10),
           std::string("\x81\x7F\0\0\0\0\0\x01\x11\x70", 10));
  CHECK_EQ(web_socket_farewell(1000), std::string("\x88\x02\x03\xE8"));
}

TEST_CASE("an upgrade request needs two headers") {
  HttpRequest request;
  request.method = "GET";
  CHECK_FALSE(wants_web_socket(request));
  request.headers = {{"connection", "keep-alive, Upgrade"}, {"upgrade", "WebSocket"}, {"sec-websocket-version", "13"}};
  CHECK(wants_web_socket(request));
  CHECK_NE(web_socket_fault(request), "");
  request.headers.push_back({"sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ=="});
  CHECK_EQ(web_socket_fault(request), "");
  request.headers[0].value = "upgraded";
  CHECK_FALSE(wants_web_socket(request));
}

PROPERTY("the reader survives any input, and the result does not depend on how the input is split") {
  property_tests::property("two ways to cut it", [](const std::string& bytes) { RC_ASSERT(heard(bytes) == heard(bytes, 1)); });
}

}  // namespace rpc
