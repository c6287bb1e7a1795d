#include "sim/node/client/stock_frames.h"

#include <doctest/doctest.h>

#include <string>

#include "core/base/bytes.h"

namespace sim {

using namespace std::string_literals;

namespace {

std::string short_frame(char type, char flags, char stream, const std::string& payload = {}) {
  return std::string{0, 0, static_cast<char>(payload.size()), type, flags, 0, 0, 0, stream} + payload;
}

std::string window_setting(const std::string& three_bytes) { return short_frame(4, 0, 0, "\0\4\0"s + three_bytes); }

// Feeds byte by byte, and returns what goes to the server.
struct FrameBench {
  explicit FrameBench(Library library) : frames(library) {
    const std::string preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    CHECK_EQ(send(preface), preface);
  }
  std::string send(const std::string& bytes) {
    std::string wire;
    for (const char& byte : bytes) frames.from_channel({&byte, 1}, wire);
    return wire;
  }
  std::string receive(const std::string& bytes) {
    std::string wire;
    seen = bytes;
    for (std::byte& byte : base::as_writable_bytes(seen)) frames.from_server({&byte, 1}, wire);
    return wire;
  }
  std::string goodbye() const {
    std::string wire;
    frames.say_goodbye(wire);
    return wire;
  }

  StockFrames frames;
  std::string seen;  // by the channel
};

}  // namespace

TEST_CASE("a client like grpc-go pings after data, and widens its window up to the channel's") {
  FrameBench bench(Library::go);
  CHECK_EQ(bench.send(window_setting("\2\0\0"s)), window_setting("\0\xff\xff"s));
  const std::string greeting = short_frame(4, 0, 0) + short_frame(4, 1, 0);
  CHECK_EQ(bench.receive(greeting), "");
  CHECK_EQ(bench.seen, greeting);
  for (const std::string& widened : {window_setting("\1\xff\xfe"), window_setting("\2\0\0"s), ""s}) {
    CHECK_EQ(bench.receive(short_frame(0, 0, 1, "one") + short_frame(0, 0, 1, "two")), short_frame(6, 0, 0, "estimate"));
    CHECK_EQ(bench.receive(short_frame(6, 1, 0, "estimate")), widened);
  }
  CHECK_EQ(bench.receive(short_frame(4, 1, 0)), "");
  CHECK_EQ(bench.seen, short_frame(0x7f, 1, 0));
}

TEST_CASE("clients like grpc-go and grpc-js each end requests and connections in their own way") {
  const std::string headers = short_frame(1, 4, 3, "h");
  const std::string request = headers + short_frame(0, 1, 3, "body");
  FrameBench go(Library::go);
  CHECK_EQ(go.send(request), request);
  CHECK_EQ(go.goodbye(), short_frame(7, 0, 0, "\0\0\0\3\0\0\0\0"s));
  FrameBench node(Library::node);
  CHECK_EQ(node.send(request), headers + short_frame(0, 0, 3, "body") + short_frame(0, 1, 3));
  CHECK_EQ(node.receive(short_frame(0, 0, 3, "answer")), "");
  CHECK_EQ(node.goodbye(), short_frame(7, 0, 0, std::string(8, '\0')));
}

}  // namespace sim
