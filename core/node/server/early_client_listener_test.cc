#include "core/node/server/early_client_listener.h"

#include <doctest/doctest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "io/sim/simulation.h"
#include "io/sim/test_programs.h"

namespace node {

namespace {

using io::sim::testing::TestPeer;
using namespace std::chrono_literals;

// Sends a greeting on each new connection.
struct Greeter final : io::ListenHandler {
  void on_accept(std::unique_ptr<io::Stream> stream) override {
    guests.push_back(std::make_unique<TestPeer>());
    guests.back()->stream = std::move(stream);
    guests.back()->stream->set_handler(*guests.back());
    guests.back()->send("hello");
  }
  std::vector<std::unique_ptr<TestPeer>> guests;
};

}  // namespace

TEST_CASE("waiting connections are handed over with their data, and the oldest are dropped above the limit") {
  io::sim::Simulation sim(1);
  io::sim::Node& member = sim.add_node("m1");
  io::sim::Node& client = sim.add_node("client");
  const io::Address address{"m1", 2379};
  EarlyClientListener early_listener(member.world());
  REQUIRE(early_listener.open({address}));
  std::vector<std::unique_ptr<TestPeer>> clients;
  for (int i = 0; i < 258; ++i) {
    clients.push_back(std::make_unique<TestPeer>());
    clients.back()->stream = client.world().network.connect(address, *clients.back());
    clients.back()->send("client " + std::to_string(i));
    sim.run_for(10ms);
  }
  Greeter greeter;
  const auto listener = early_listener.listen(address, greeter);
  REQUIRE(listener);
  sim.run_for(1s);
  REQUIRE_EQ(greeter.guests.size(), 256);
  CHECK_EQ(greeter.guests.front()->received, "client 2");
  CHECK_EQ(greeter.guests.back()->received, "client 257");
  CHECK_EQ(clients[1]->received, "");
  CHECK_EQ(clients[2]->received, "hello");

  // From now on connections are forwarded directly.
  clients.push_back(std::make_unique<TestPeer>());
  clients.back()->stream = client.world().network.connect(address, *clients.back());
  sim.run_for(1s);
  CHECK_EQ(clients.back()->received, "hello");
}

}  // namespace node
