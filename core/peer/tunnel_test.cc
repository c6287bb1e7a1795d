#include "core/peer/tunnel.h"

#include <doctest/doctest.h>

#include <memory>
#include <optional>
#include <string>

#include "core/base/bytes.h"
#include "core/peer/options.h"
#include "io/sim/simulation.h"

namespace peer::testing {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t kRoom = 256U << 10U;  // each way

// The carrier and the handler of the tunnel.
struct Ends final : TunnelCarrier, io::StreamHandler {
  Ends() : loop(sim.add_node("m1").world().loop), tunnel(std::make_unique<Tunnel>(loop, "client", Options().tunnel_buffer_bytes)) {
    tunnel->set_handler(*this);
  }
  void carry(std::string_view bytes) override { carried += bytes; }
  std::size_t queued_bytes() const override { return queued; }
  void want_room() override { wants_room = true; }
  void pause_receiving(bool paused) override { is_held_back = paused; }
  void finish() override { is_finished = true; }
  void on_tunnel_gone() override { is_gone = true; }

  void on_readable() override {
    ++readable_turns;
    if (!reads) return;
    std::string buffer(10'000, '\0');
    const io::ReadResult result = tunnel->read(base::as_writable_bytes(buffer));
    read.append(buffer, 0, result.count);
    has_end = result.finished;
    if (closes_at_end && has_end) tunnel.reset();
  }
  void on_writable() override { ++writable_turns; }
  void on_closed(const base::Error& why) override { closed = why.detail; }
  std::size_t write(std::size_t size) { return tunnel->write(base::as_bytes(std::string(size, 'w'))); }
  void run() { sim.run_for(1s); }

  io::sim::Simulation sim{1};
  io::Loop& loop;
  std::string carried, read;
  std::size_t queued = 0;
  bool wants_room = false, is_held_back = false, is_finished = false, is_gone = false;
  bool reads = true, has_end = false, closes_at_end = false;
  int readable_turns = 0, writable_turns = 0;
  std::optional<std::string> closed;
  std::unique_ptr<Tunnel> tunnel;
};

}  // namespace

TEST_CASE("a tunnel sends buffered writes once it is connected, as far as the carrier has space") {
  Ends ends;
  CHECK_EQ(ends.write(10), 0);
  ends.run();
  CHECK_EQ(ends.writable_turns, 0);
  ends.tunnel->connect(ends);
  CHECK_EQ(ends.writable_turns, 0);  // on a later turn
  ends.run();
  CHECK_EQ(ends.writable_turns, 1);
  CHECK_EQ(ends.write(100'000), 100'000);
  CHECK_FALSE(ends.wants_room);
  ends.queued = kRoom - 10;
  CHECK_EQ(ends.write(11), 10);
  CHECK(ends.wants_room);
  ends.queued = 2 * kRoom;
  CHECK_EQ(ends.write(1), 0);
  CHECK_EQ(ends.carried.size(), 100'010);
  ends.tunnel->on_room();
  ends.run();
  CHECK_EQ(ends.writable_turns, 2);
  ends.tunnel->finish();
  CHECK(ends.is_finished);
  ends.tunnel.reset();
  CHECK(ends.is_gone);
}

TEST_CASE("an unread tunnel applies backpressure, and reports its end after all bytes") {
  Ends ends;
  ends.tunnel->connect(ends);
  ends.tunnel->pause_reading(true);
  std::string sent;
  for (int i = 0; !ends.is_held_back; ++i) {
    sent += std::to_string(i) + ",";
    ends.tunnel->on_bytes(std::to_string(i) + ",");
  }
  CHECK_GE(sent.size(), kRoom);
  ends.tunnel->on_end();
  ends.run();
  CHECK_EQ(ends.readable_turns, 0);
  ends.reads = false;
  ends.tunnel->pause_reading(false);
  ends.sim.run_for(1ms);
  CHECK_GT(ends.readable_turns, 1);  // repeatedly, while bytes remain
  ends.reads = ends.closes_at_end = true;
  ends.run();
  CHECK(ends.read == sent);
  CHECK(ends.has_end);
  CHECK_FALSE(ends.is_held_back);
  CHECK(ends.is_gone);
}

TEST_CASE("a tunnel reports the loss of its carrier once, and sends nothing more") {
  Ends ends;
  ends.tunnel->connect(ends);
  ends.tunnel->on_bytes("unread");
  ends.tunnel->on_lost({base::Code::io, "reset"});
  CHECK_FALSE(ends.closed.has_value());
  ends.run();
  CHECK_EQ(ends.closed, "reset");
  CHECK_EQ(ends.readable_turns, 0);
  CHECK_EQ(ends.write(5), 0);
  ends.tunnel.reset();
  ends.run();
  CHECK_FALSE(ends.is_gone);  // it is not called any more
}

}  // namespace peer::testing
