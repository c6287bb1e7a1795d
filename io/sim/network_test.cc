#include "io/sim/network.h"

#include <chrono>
#include <map>
#include <string>
#include <string_view>

#include "io/sim/simulation.h"
#include "io/sim/test_programs.h"
#include "property_tests/property.h"

namespace io::sim {

using namespace std::chrono_literals;
using testing::TestPeer;
using testing::TestServer;

namespace {

// A server `m1` and a client `c1` with one connection between them.
struct Pair {
  explicit Pair(std::uint64_t seed = 1) : sim(seed), server_node(sim.add_node("m1")), client_node(sim.add_node("c1")) {
    server.listener = std::move(*server_node.world().network.listen({"m1", 1}, server));
    client.stream = client_node.world().network.connect({"m1", 1}, client);
    REQUIRE(sim.run_until([&] { return client.is_connected && server.peers.size() == 1; }, 10s));
  }
  TestPeer& served() { return *server.peers[0]; }
  LinkFaults& to_server() { return sim.network().faults(client_node.host(), server_node.host()); }
  void cut(bool to_server, bool to_client) {
    if (to_server) sim.network().cut(client_node.host(), server_node.host());
    if (to_client) sim.network().cut(server_node.host(), client_node.host());
  }
  void drop_server() {
    server.peers.clear();
    server.listener.reset();
  }
  std::uint64_t counter(FaultKind kind) const { return sim.counters()[kind]; }

  Simulation sim;
  Node& server_node;
  Node& client_node;
  TestServer server;
  TestPeer client;
};

std::string pattern(std::size_t size) {
  std::string bytes(size, '?');
  for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(base::mix64(i, 7));
  return bytes;
}

}  // namespace

PROPERTY("bytes arrive whole and in order, in whatever pieces and however late") {
  property_tests::property("stream", [] {
    Pair pair(*rc::gen::arbitrary<std::uint64_t>());
    pair.to_server().split_per_million = *rc::gen::element<std::uint32_t>(0, 500'000, 1'000'000);
    pair.to_server().stall_per_million = *rc::gen::element<std::uint32_t>(0, 100'000);
    pair.to_server().bytes_per_second = *rc::gen::element<std::uint64_t>(0, 1'000'000, 1'000'000'000);
    std::string sent;
    const int writes = *rc::gen::inRange(1, 20);
    for (int i = 0; i < writes; ++i) {
      const std::string part = pattern(*rc::gen::inRange<std::size_t>(1, 60'000));
      sent += part;
      pair.client.send(part);
      const int what = *rc::gen::inRange(0, 6);
      if (what == 0) pair.cut(true, false);
      if (what == 1) pair.cut(false, true);
      if (what == 2) pair.sim.heal();
      pair.sim.run_for(std::chrono::microseconds(*rc::gen::inRange(0, 500)));
    }
    pair.sim.heal();
    RC_ASSERT(pair.sim.run_until([&] { return pair.client.pending.empty(); }, 1000s));
    pair.client.stream->finish();
    RC_ASSERT(pair.sim.run_until([&] { return pair.served().finished; }, 1000s));
    RC_ASSERT(pair.served().received == sent);
  });
}

// Found by the scenario `single`, seed 647: a message in the middle of an answer was missing.
TEST_CASE("what arrives before a reset is a beginning of what was sent, never more with a hole in it") {
  bool came_something = false;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    Pair pair(seed);
    std::string sent;
    for (int i = 0; i < 6; ++i) {
      pair.to_server().reset_per_million = i < 2 ? 300'000 : 0;
      const std::string part = "<" + std::to_string(i) + ">";
      sent += part;
      pair.client.send(part);
      pair.sim.run_for(20us);
    }
    const bool is_asleep = seed % 3 == 0;
    if (seed % 2 == 0) pair.client.stream->finish();
    if (is_asleep) pair.served().stream->pause_reading(true);
    pair.sim.run_for(1s);
    if (is_asleep) pair.served().stream->pause_reading(false);
    pair.sim.run_for(1s);
    const std::string& received = pair.served().received;
    CHECK_EQ(received, sent.substr(0, received.size()));
    if (pair.served().finished) CHECK_EQ(received, sent);
    came_something = came_something || (!received.empty() && pair.served().closed);
  }
  CHECK(came_something);
}

TEST_CASE("a reader that does not read stops the writer, and reading starts it again") {
  Pair pair;
  pair.served().stream->pause_reading(true);
  const std::string bytes = pattern(3 * Connection::kBufferBytes);
  pair.client.send(bytes);
  pair.sim.run_for(10s);
  CHECK_EQ(pair.client.pending.size(), 2 * Connection::kBufferBytes);
  CHECK_EQ(pair.served().received.size(), 0);
  pair.served().stream->pause_reading(false);
  CHECK(pair.sim.run_until([&] { return pair.served().received.size() == bytes.size(); }, 10s));
  CHECK(pair.served().received == bytes);
}

TEST_CASE("a cut link holds bytes back in its direction only, and lets them through when healed") {
  Pair pair;
  pair.cut(true, false);
  pair.client.send("to the server");
  pair.served().send("to the client");
  pair.sim.run_for(60s);
  CHECK_EQ(pair.client.received, "to the client");
  CHECK_EQ(pair.served().received, "");
  CHECK_EQ(pair.counter(FaultKind::network_partition), 0);
  pair.sim.heal();
  CHECK(pair.sim.run_until([&] { return pair.served().received == "to the server"; }, 1s));
  CHECK_EQ(pair.counter(FaultKind::network_partition), 1);
}

TEST_CASE("without a way back the writer does not learn of room") {
  Pair pair;
  pair.cut(false, true);
  pair.client.send(pattern(2 * Connection::kBufferBytes));
  pair.sim.run_for(60s);
  CHECK_EQ(pair.served().received.size(), Connection::kBufferBytes);
  pair.sim.heal();
  CHECK(pair.sim.run_until([&] { return pair.served().received.size() == 2 * Connection::kBufferBytes; }, 10s));
}

TEST_CASE("a request through a cut link is repeated, and times out at last") {
  Pair pair;
  pair.cut(true, true);
  TestPeer patient, late;
  patient.stream = pair.client_node.world().network.connect({"m1", 1}, patient);
  pair.sim.run_for(5s);
  CHECK_FALSE(patient.is_connected);
  pair.sim.heal();
  CHECK(pair.sim.run_until([&] { return patient.is_connected; }, 10s));
  pair.cut(true, true);
  late.stream = pair.client_node.world().network.connect({"m1", 1}, late);
  CHECK(pair.sim.run_until([&] { return late.closed.has_value(); }, 40s));
  CHECK_EQ(late.closed->detail, "connection timed out");
}

TEST_CASE("a port refuses connections if its process has died, and has closed it in the rest of that turn") {
  struct Death final {
    void on_timer() {
      static_cast<void>(pair.server_node.die());
      pair.server.listener.reset();
    }
    Pair pair;
    io::Timer timer{[this] { on_timer(); }};
  } death;
  io::Clock& clock = death.pair.server_node.world().clock;
  clock.arm(death.timer, clock.now() + 1ms);
  death.pair.sim.run_for(2ms);

  TestPeer dialer;
  dialer.stream = death.pair.client_node.world().network.connect({"m1", 1}, dialer);
  CHECK(death.pair.sim.run_until([&] { return dialer.closed.has_value(); }, 1s));
  CHECK_FALSE(dialer.is_connected);
}

TEST_CASE("where dialing works one way only, the other way is refused or silent, and connections carry both") {
  for (const Dialing dialing : {Dialing::refused, Dialing::silent}) {
    Pair pair;
    Fabric& network = pair.sim.network();
    network.set_dialing(pair.client_node.host(), pair.server_node.host(), dialing);
    TestPeer dialer;
    dialer.stream = pair.client_node.world().network.connect({"m1", 1}, dialer);
    pair.sim.run_for(1s);
    CHECK_EQ(dialer.closed.has_value(), dialing == Dialing::refused);
    REQUIRE(pair.sim.run_until([&] { return dialer.closed.has_value(); }, 60s));
    CHECK_EQ(network.blocked_dial_count(), 1);
    // What stood before lives on, and so does what the other side makes.
    TestServer behind;
    behind.listener = std::move(*pair.client_node.world().network.listen({"c1", 1}, behind));
    TestPeer out;
    out.stream = pair.server_node.world().network.connect({"c1", 1}, out);
    REQUIRE(pair.sim.run_until([&] { return out.is_connected && behind.peers.size() == 1; }, 10s));
    out.send("there");
    behind.peers[0]->send("and back");
    pair.client.send("as before");
    CHECK(pair.sim.run_until([&] { return out.received == "and back" && behind.peers[0]->received == "there"; }, 1s));
    CHECK(pair.sim.run_until([&] { return pair.served().received == "as before"; }, 1s));
    pair.sim.heal();
    TestPeer again;
    again.stream = pair.client_node.world().network.connect({"m1", 1}, again);
    CHECK(pair.sim.run_until([&] { return again.is_connected; }, 1s));
    CHECK_EQ(network.blocked_dial_count(), 1);
  }
}

TEST_CASE("a reset is heard of by both ends, and is their last call") {
  Pair pair;
  pair.served().stream->pause_reading(true);
  pair.client.send("lost");
  pair.sim.run_for(1s);
  pair.sim.network().reset_connections(pair.client_node.host(), pair.server_node.host());
  CHECK(pair.sim.run_until([&] { return pair.client.closed && pair.served().closed; }, 1s));
  pair.served().stream->pause_reading(false);
  pair.sim.run_for(1s);
  CHECK_EQ(pair.served().received, "");
  CHECK_EQ(pair.client.stream->write(base::as_bytes("x")), 0);
  CHECK_EQ(pair.counter(FaultKind::network_reset), 2);
}

TEST_CASE("a stream closed or finished before it is connected is so for its peer too") {
  for (const bool is_closed : {false, true}) {
    CAPTURE(is_closed);
    Pair pair;
    TestPeer hasty;
    hasty.stream = pair.client_node.world().network.connect({"m1", 1}, hasty);
    hasty.stream->finish();
    CHECK(pair.sim.run_until([&] { return pair.server.peers.size() == 2; }, 1s));
    if (is_closed) hasty.stream.reset();
    CHECK(pair.sim.run_until([&] { return pair.server.peers[1]->finished || pair.server.peers[1]->closed; }, 1s));
    CHECK_EQ(pair.server.peers[1]->closed.has_value(), is_closed);
  }
}

TEST_CASE("a stream closed with bytes unread resets its peer; closed in order it does not") {
  for (const bool has_unread : {false, true}) {
    CAPTURE(has_unread);
    Pair pair;
    pair.served().stream->pause_reading(has_unread);
    pair.client.send("hello");
    pair.sim.run_for(1s);
    pair.served().stream.reset();
    pair.sim.run_for(1s);
    CHECK_EQ(pair.client.closed.has_value(), has_unread);
    CHECK_EQ(pair.client.finished, !has_unread);
    if (has_unread) continue;
    pair.client.send("anybody there?");
    CHECK(pair.sim.run_until([&] { return pair.client.closed.has_value(); }, 1s));
  }
}

TEST_CASE("a killed process resets its streams and refuses new ones until it listens again") {
  Pair pair;
  pair.server_node.crash(CrashKind::process_kill);
  CHECK(pair.sim.run_until([&] { return pair.client.closed.has_value(); }, 1s));
  TestPeer refused;
  refused.stream = pair.client_node.world().network.connect({"m1", 1}, refused);
  CHECK(pair.sim.run_until([&] { return refused.closed.has_value(); }, 1s));
  CHECK_EQ(refused.closed->detail, "connection refused");
  pair.drop_server();
  pair.server_node.restart();
  pair.server.listener = std::move(*pair.server_node.world().network.listen({"", 1}, pair.server));
  TestPeer accepted;
  accepted.stream = pair.client_node.world().network.connect({"m1", 1}, accepted);
  CHECK(pair.sim.run_until([&] { return accepted.is_connected && pair.server.peers.size() == 1; }, 1s));
}

// Found by the scenario single, seed 128: the stream that the second incarnation accepted was dead on arrival.
TEST_CASE("a dial that is under way while its target restarts reaches the new incarnation") {
  Pair pair;
  pair.sim.run_for(10ms);
  TestPeer second;
  second.stream = pair.client_node.world().network.connect({"m1", 1}, second);  // takes its time on the link
  static_cast<void>(pair.server_node.crash(CrashKind::process_kill));
  pair.drop_server();
  pair.server_node.restart();
  TestServer restarted;
  restarted.listener = std::move(*pair.server_node.world().network.listen({"m1", 1}, restarted));
  REQUIRE(pair.sim.run_until([&] { return second.is_connected && restarted.peers.size() == 1; }, 10s));
  second.send("hello");
  CHECK(pair.sim.run_until([&] { return restarted.peers[0]->received == "hello"; }, 10s));
}

TEST_CASE("a machine without power may leave its peers in the dark until it is back") {
  Pair pair;
  pair.server_node.faults().half_open_per_million = 1'000'000;
  pair.server_node.crash(CrashKind::power_loss);
  pair.drop_server();
  pair.client.send(pattern(2 * Connection::kBufferBytes));
  TestPeer waiting;
  waiting.stream = pair.client_node.world().network.connect({"m1", 1}, waiting);
  pair.sim.run_for(10s);
  CHECK_EQ(pair.client.pending.size(), Connection::kBufferBytes);
  CHECK_FALSE(pair.client.closed.has_value());
  CHECK_FALSE(waiting.closed.has_value());  // nobody answers
  CHECK(pair.counter(FaultKind::network_half_open) > 0);
  pair.server_node.restart();
  CHECK(pair.sim.run_until([&] { return pair.client.closed && waiting.closed; }, 20s));
  CHECK_EQ(waiting.closed->detail, "connection refused");
}

TEST_CASE("drawn resets, stalls and changed bytes happen and are counted when they are met") {
  Pair pair;
  pair.to_server().corrupt_per_million = 1'000'000;
  pair.client.send("hello");
  CHECK(pair.sim.run_until([&] { return pair.served().received.size() == 5; }, 1s));
  CHECK_NE(pair.served().received, "hello");
  CHECK_EQ(pair.counter(FaultKind::network_corrupt), 1);
  pair.to_server() = LinkFaults();
  pair.to_server().stall_per_million = 1'000'000;
  pair.client.send("late");
  CHECK_EQ(pair.counter(FaultKind::network_stall), 0);
  CHECK(pair.sim.run_until([&] { return pair.served().received.size() == 9; }, 3s));
  CHECK_EQ(pair.counter(FaultKind::network_stall), 1);
  pair.to_server().reset_per_million = 1'000'000;
  pair.client.send("lost");
  CHECK(pair.sim.run_until([&] { return pair.client.closed && pair.served().closed; }, 1s));
}

TEST_CASE("the network records which link corrupted a write, and when") {
  Pair pair;
  const Host& client = pair.client_node.host();
  const Host& server = pair.server_node.host();
  pair.client.send("intact");
  pair.sim.run_for(1s);
  const base::Duration at = pair.sim.now().since_start();
  pair.to_server().corrupt_per_million = 1'000'000;
  pair.client.send("corrupted");
  CHECK(pair.sim.network().has_corrupted(client, server, at, at + 1ms));
  CHECK_FALSE(pair.sim.network().has_corrupted(server, client, at, at + 1ms));
  CHECK_FALSE(pair.sim.network().has_corrupted(client, server, 0s, at));
  CHECK_FALSE(pair.sim.network().has_corrupted(client, server, at + 1ms, at + 1s));
}

TEST_CASE("a narrow link carries so many bytes a second, and its writer is held back") {
  Pair pair;
  pair.to_server().bytes_per_second = 1'000'000;
  const std::string bytes = pattern(5'000'000);
  pair.client.send(bytes);
  CHECK_EQ(pair.client.pending.size(), 4'900'000);  // a tenth of a second is under way
  pair.sim.run_for(2s);
  CHECK_GE(pair.served().received.size(), 1'900'000);
  CHECK_LE(pair.served().received.size(), 2'000'000);
  CHECK(pair.sim.run_until([&] { return pair.served().received.size() == bytes.size(); }, 3100ms));
  CHECK(pair.served().received == bytes);
  CHECK_GE(pair.counter(FaultKind::network_slow), 5'000'000 / (16 << 10));
  // The other direction has its own rate, which is none.
  pair.served().send(bytes);
  CHECK(pair.sim.run_until([&] { return pair.client.received.size() == bytes.size(); }, 500ms));
}

TEST_CASE("the backlog of a narrow link outlasts the fault, and the network says until when") {
  Pair pair;
  pair.to_server().bytes_per_second = 1000;
  pair.client.send(pattern(10'000));
  pair.to_server().bytes_per_second = 0;
  pair.sim.run_for(9s);
  CHECK_LT(pair.served().received.size(), 10'000);
  CHECK(pair.sim.now() < pair.sim.network().backlog_until());
  pair.sim.run_for(1100ms);
  CHECK_EQ(pair.served().received.size(), 10'000);
  CHECK(pair.sim.network().backlog_until() < pair.sim.now());
}

TEST_CASE("streams share a narrow link, and a few bytes of one do not wait for all of another") {
  Pair pair;
  TestPeer second;
  second.stream = pair.client_node.world().network.connect({"m1", 1}, second);
  REQUIRE(pair.sim.run_until([&] { return pair.server.peers.size() == 2 && second.is_connected; }, 1s));
  pair.to_server().bytes_per_second = 1'000'000;
  pair.client.send(pattern(2'000'000));
  pair.sim.run_for(500ms);
  second.send("x");
  CHECK_FALSE(pair.sim.run_until([&] { return !pair.server.peers[1]->received.empty(); }, 50ms));
  CHECK(pair.sim.run_until([&] { return !pair.server.peers[1]->received.empty(); }, 60ms));
  second.send(pattern(500'000));
  CHECK_FALSE(pair.sim.run_until([&] { return pair.client.pending.empty() && second.pending.empty(); }, 1500ms));
  CHECK(pair.sim.run_until([&] { return pair.served().received.size() == 2'000'000 && pair.server.peers[1]->received.size() == 500'001; }, 600ms));
}

TEST_CASE("what a cut held back of a narrow link leaves at its rate, and the end of the stream comes last") {
  Pair pair;
  pair.to_server().bytes_per_second = 100'000;
  pair.to_server().retry_last = {};
  pair.cut(true, false);
  const std::string bytes = pattern(16U << 10U);
  pair.client.send(bytes);
  pair.client.stream->finish();
  pair.sim.run_for(10s);
  pair.sim.heal();
  CHECK_FALSE(pair.sim.run_until([&] { return pair.served().finished; }, 160ms));
  CHECK(pair.sim.run_until([&] { return pair.served().finished; }, 10ms));
  CHECK(pair.served().received == bytes);
}

TEST_CASE("a partition separates groups and leaves the rest alone") {
  Simulation sim(1);
  Node& a = sim.add_node("a");
  Node& b = sim.add_node("b");
  Node& c = sim.add_node("c");
  sim.partition({{&a}, {&b}});
  const auto is_cut = [&](Node& from, Node& to) { return sim.network().is_cut(from.host(), to.host()); };
  CHECK(is_cut(a, b));
  CHECK(is_cut(b, a));
  CHECK_FALSE(is_cut(a, c));
  CHECK_FALSE(is_cut(c, b));
  sim.heal();
  CHECK_FALSE(is_cut(a, b));
}

TEST_CASE("a program that ends in its own callback leaves nothing behind") {
  struct Leaver final : io::StreamHandler {
    void on_readable() override { stream.reset(); }
    void on_writable() override {}
    void on_closed(const base::Error&) override { stream.reset(); }
    std::unique_ptr<io::Stream> stream;
  };
  Pair pair;
  Leaver leaver, refused;
  leaver.stream = pair.client_node.world().network.connect({"m1", 1}, leaver);
  refused.stream = pair.client_node.world().network.connect({"m1", 2}, refused);
  CHECK(pair.sim.run_until([&] { return pair.server.peers.size() == 2; }, 1s));
  pair.server.peers[1]->send("x");
  CHECK(pair.sim.run_until([&] { return !leaver.stream && !refused.stream; }, 1s));
  pair.server.peers.pop_back();
  CHECK_EQ(pair.sim.network().connection_count(), 1);
}

namespace {

// Counts the bytes of each direction, and what became of them.
struct Ears final : WireListener {
  struct Count {
    std::string sent;
    std::size_t read = 0;
    std::size_t taken_back = 0;
    bool is_lost = false;
  };
  void on_sent(const Flow& flow, VirtualTime, std::string_view bytes) override { of(flow).sent += bytes; }
  void on_read(const Flow& flow, VirtualTime, std::size_t size) override { of(flow).read += size; }
  void on_taken_back(const Flow& flow, std::size_t size) override { of(flow).taken_back += size; }
  void on_lost(const Flow& flow, VirtualTime) override { of(flow).is_lost = true; }
  void on_ended(std::uint64_t, VirtualTime) override { ++ended; }
  Count& of(const Flow& flow) {
    CHECK_EQ(flow.is_of_dialer, flow.from == "c1");
    return flows[std::string(flow.from) + " to " + std::string(flow.to)];
  }
  std::map<std::string, Count> flows;
  int ended = 0;
};

}  // namespace

TEST_CASE("whoever listens on the wire hears what is sent, what is read, and what is lost") {
  Ears ears;
  {
    Pair pair;
    pair.sim.network().set_wire_listener(&ears);
    pair.client.send("a question");
    REQUIRE(pair.sim.run_until([&] { return pair.served().received == "a question"; }, 1s));
    CHECK_EQ(ears.flows["c1 to m1"].read, 10);
    pair.cut(true, false);
    pair.client.send("never heard");
    pair.sim.run_for(1s);
    CHECK_EQ(ears.flows["c1 to m1"].sent, "a questionnever heard");
    CHECK_EQ(ears.flows["c1 to m1"].read, 10);
    CHECK_FALSE(ears.flows["c1 to m1"].is_lost);
    pair.drop_server();
    CHECK(ears.flows["c1 to m1"].is_lost);
    CHECK_EQ(ears.flows["m1 to c1"].sent, "");
    CHECK_EQ(ears.ended, 0);
  }
  CHECK_EQ(ears.ended, 1);
}

TEST_CASE("a run is the same whether anybody listens on its wire or not") {
  const auto digest_of = [](WireListener* listener) {
    Pair pair(7);
    pair.sim.network().set_wire_listener(listener);
    pair.to_server().split_per_million = 500'000;
    for (int i = 0; i < 20; ++i) pair.client.send(pattern(5000));
    pair.sim.run_for(1s);
    return pair.sim.digest();
  };
  Ears ears;
  CHECK_EQ(digest_of(nullptr), digest_of(&ears));
}

}  // namespace io::sim
