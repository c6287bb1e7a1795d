// A member whose clients need more memory than it has. The member itself asserts that all of it is released in the end.
#include "core/node/server/client_memory.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <string>

#include "core/etcd/testing/test_server.h"
#include "core/etcd/testing/test_watch.h"

namespace etcd {
namespace {

using testing::TestServer;
using testing::TestWatch;
using namespace std::chrono_literals;

// Clients may have two megabytes.
struct SmallServer {
  SmallServer() {
    test.config.memory_limit_bytes = 8'000'000;
    test.start();
  }
  rpc::Channel& dial() { return channels.emplace_back(test.client.world(), test.config.listen_client[0], rpc::ChannelOptions(), nullptr); }

  TestServer test;
  std::deque<rpc::Channel> channels;
};

}  // namespace

TEST_CASE("clients may have what the member does not need itself, and a quarter in any case") {
  ServerConfig config;
  config.memory_limit_bytes = std::uint64_t{10} << 30U;
  const std::uint64_t idle = node::lent_bytes_max(config, config.tuning, 0, 0);
  CHECK_EQ(idle, config.memory_limit_bytes - (std::uint64_t{384} << 20U));
  CHECK_EQ(node::lent_bytes_max(config, config.tuning, 1'000'000, 100), idle - 128'000'000 - 100 * 18 * 1024);
  CHECK_EQ(node::lent_bytes_max(config, config.tuning, 1'000'000'000, 0), config.memory_limit_bytes / 4);
}

TEST_CASE("concurrent full reads above the memory limit are all answered, and puts continue") {
  SmallServer small;
  TestServer& test = small.test;
  for (int i = 0; i < 60; ++i) test.put("k" + std::to_string(i), std::string(50'000, 'x'));
  etcdserverpb::RangeRequest request;
  request.set_key("k");
  request.set_range_end("l");
  std::deque<TestServer::Call> calls(12);
  for (TestServer::Call& call : calls) small.dial().unary("/etcdserverpb.KV/Range", request.SerializeAsString(), {}, call);
  TestServer::Call given_up;  // while it waits
  small.dial().unary("/etcdserverpb.KV/Range", request.SerializeAsString(), {}, given_up);
  const auto are_done = [&] {
    return std::all_of(calls.begin(), calls.end(), [](const TestServer::Call& call) { return call.status.has_value(); });
  };
  int puts = 0;
  for (; !are_done(); ++puts) {
    CHECK(test.put("other", std::to_string(puts)).ok());
    if (puts == 3) small.channels.pop_back();
    REQUIRE_LT(puts, 10'000);
  }
  CHECK_GT(puts, 5);
  for (const TestServer::Call& call : calls) {
    CHECK_EQ(rpc::to_text(*call.status), rpc::to_text(rpc::Status()));
    CHECK_GT(call.message.size(), 3'000'000);
  }
  test.sim.run_for(1min);
  CHECK(test.has_logged("memory limit reached: "));
  CHECK(test.has_logged("client memory is below the limit again"));
  small.channels.clear();
  test.stop();
}

TEST_CASE("stalled watchers leave memory for others, and receive all events in the end") {
  SmallServer small;
  TestServer& test = small.test;
  std::deque<TestWatch> slow;
  for (int i = 0; i < 60; ++i) {
    slow.emplace_back(small.dial()).create("k");
    slow.back().pause(true);
  }
  TestWatch quick(small.dial());
  quick.create("k");
  test.sim.run_for(1s);
  constexpr int kPuts = 400;
  for (int i = 0; i < kPuts; ++i) CHECK(test.put("k", std::string(10'000, 'x')).ok());
  test.sim.run_for(1s);
  CHECK_EQ(quick.responses.size(), 1 + kPuts);
  for (TestWatch& watch : slow) watch.pause(false);
  test.sim.run_for(1min);
  for (const TestWatch& watch : slow) {
    int events = 0;
    for (const etcdserverpb::WatchResponse& response : watch.responses) events += response.events_size();
    CHECK_EQ(events, kPuts);
  }
  CHECK(test.has_logged("memory limit reached: "));
  slow.clear();
  small.channels.clear();
}

}  // namespace etcd
