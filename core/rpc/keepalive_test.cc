// The server's own pings.
#include <doctest/doctest.h>

#include "core/rpc/test_programs.h"

namespace rpc::testing {

TEST_CASE("a client that answers pings stays, however short the interval is beside the timeout") {
  struct Case {
    base::Duration interval, timeout;
  };
  for (const Case& c : {Case{1s, 20s}, Case{20s, 20s}, Case{1min, 5s}}) {
    CAPTURE(c.interval.count());
    ServerOptions options;
    options.keepalive_interval = c.interval;
    options.keepalive_timeout = c.timeout;
    Cluster cluster(options);
    RawClient client(cluster);
    client.hello();
    std::size_t answered = 0;
    for (int i = 0; i < 3000; ++i) {  // five minutes
      cluster.sim.run_for(100ms);
      const std::vector<Frame> pings = client.frames(kPing);
      for (; answered < pings.size(); ++answered) client.send({kPing, kAck, 0, pings[answered].payload});
    }
    CHECK_FALSE(client.is_over());
    const auto expected = static_cast<std::size_t>(5min / c.interval);
    CHECK_LE(answered, expected);
    CHECK_GE(answered, expected * 8 / 10);
    // Without a response, the connection ends one timeout after the ping.
    cluster.sim.run_for(c.interval + c.timeout + 1s);
    CHECK(client.is_over());
  }
}

TEST_CASE("any frame after a ping counts as its response") {
  ServerOptions options;
  options.keepalive_interval = 10s;
  options.keepalive_timeout = 20s;
  Cluster cluster(options);
  RawClient client(cluster);
  client.hello();
  std::uint32_t stream_id = 1;
  for (int i = 0; i < 20; ++i) {
    cluster.sim.run_for(25s);
    REQUIRE_FALSE(client.is_over());
    client.request(stream_id, request_headers("/test.Echo/Unary"), "x");
    stream_id += 2;
  }
  CHECK_EQ(cluster.echo.count, 19);
  cluster.sim.run_for(31s);
  CHECK(client.is_over());
}

TEST_CASE("keepalive times of zero are not set") {  // behaviour reference §11.1
  struct Case {
    base::Duration interval, timeout;
  };
  for (const Case& c : {Case{0s, 20s}, Case{1min, 0s}, Case{0s, 0s}}) {
    ServerOptions options;
    options.keepalive_interval = c.interval;
    options.keepalive_timeout = c.timeout;
    Cluster cluster(options);
    RawClient client(cluster);
    client.hello();
    cluster.sim.run_for(119min);
    CHECK(client.frames(kPing).empty());
    CHECK_FALSE(client.is_over());
    cluster.sim.run_for(2min);
    CHECK_EQ(client.frames(kPing).size(), 1);
    CHECK(client.is_over());
  }
  ServerOptions options;
  options.keepalive_min_time = 0s;
  Cluster cluster(options);
  RawClient client(cluster);
  client.hello();
  client.request(1, request_headers("/test.Echo/Keep"), "x");
  for (int i = 0; i < 3; ++i) {
    cluster.sim.run_for(4min);
    client.send({kPing, 0, 0, "12345678"});
  }
  cluster.sim.run_for(1s);
  CHECK_FALSE(client.is_over());
  cluster.sim.run_for(4min);
  client.send({kPing, 0, 0, "12345678"});
  REQUIRE(cluster.until([&] { return client.is_over(); }));
  CHECK_EQ(client.frames(kGoaway).size(), 1);
}

TEST_CASE("a client that only reads counts as alive") {
  ServerOptions options;
  options.output_bytes_max = 100'000;
  options.keepalive_interval = 5s;
  options.keepalive_timeout = 5s;
  Cluster cluster(options);
  RawClient slow(cluster);
  slow.hello();
  slow.send({kWindowUpdate, 0, 0, big_endian(0x7FFF0000, 4)});
  slow.send({kSettings, 0, 0, big_endian(4, 2) + big_endian(0x7FFFFFFF, 4)});  // INITIAL_WINDOW_SIZE
  slow.request(1, request_headers("/test.Echo/Large"), "40000000");
  REQUIRE(cluster.until([&] { return cluster.large.count == 1; }));
  for (int i = 0; i < 200 && slow.peer.received.size() < 40'000'000; ++i) {  // it reads for a moment each second
    slow.peer.stream->pause_reading(true);
    cluster.sim.run_for(1s);
    slow.peer.stream->pause_reading(false);
    cluster.sim.run_for(1ms);
    REQUIRE_FALSE(slow.is_over());
  }
  CHECK_GT(slow.peer.received.size(), 0);
}

}  // namespace rpc::testing
