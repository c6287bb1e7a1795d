#include "core/etcd/auth/password_queue.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "io/sim/simulation.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;

// Records its events, and adds another task when it finishes.
struct Login final : node::WorkerTask {
  Login(PasswordQueue& its_queue, std::string& its_events, std::string its_name, std::string its_follower = {})
      : queue(its_queue), events(its_events), name(std::move(its_name)), follower(std::move(its_follower)) {}
  ~Login() override { --alive; }
  void run() override { events += name; }
  void finished() override {
    CHECK(queue.is_busy());
    ++told;
    if (!follower.empty()) CHECK(queue.run(std::make_unique<Login>(queue, events, follower)));
  }
  PasswordQueue& queue;
  std::string& events;
  const std::string name, follower;
  static inline int told = 0;
  static inline int alive = 0;
};

struct PasswordsDone final : io::Completion {
  void complete(base::Status /*status*/) override { is_told = true; }
  bool is_told = false;
};

}  // namespace

TEST_CASE("each task runs once, and tasks start in FIFO order") {
  io::sim::Simulation sim(1);
  io::sim::Node& node = sim.add_node("n");
  std::string events;
  Login::told = 0;
  Login::alive = 7;
  PasswordQueue queue(node.world().workers);
  CHECK_FALSE(queue.is_busy());
  CHECK(queue.run(std::make_unique<Login>(queue, events, "a", "f")));
  for (const std::string name : {"b", "c", "d", "e"}) CHECK(queue.run(std::make_unique<Login>(queue, events, name)));
  CHECK(queue.is_busy());
  PasswordsDone done;
  queue.wait(done);
  REQUIRE(sim.run_until([&] { return done.is_told; }, 10s));
  CHECK_FALSE(queue.is_busy());
  CHECK_EQ(Login::told, 6);
  CHECK_EQ(Login::alive, 1);
  std::string sorted = events;
  std::sort(sorted.begin(), sorted.end());
  CHECK_EQ(sorted, "abcdef");
  CHECK_EQ(events.back(), 'f');  // it came last

  // And again, with threads that are there already.
  CHECK(queue.run(std::make_unique<Login>(queue, events, "g")));
  REQUIRE(sim.run_until([&] { return !queue.is_busy(); }, 10s));
  CHECK_EQ(events.back(), 'g');
}

TEST_CASE("a full queue rejects immediately, and a higher cost makes the queue shorter") {
  struct Case {
    unsigned cost;
    int tasks;
  };
  for (const Case& c : {Case{8, 256}, Case{10, 64}, Case{12, 16}, Case{31, 4}}) {
    CAPTURE(c.cost);
    io::sim::Simulation sim(1);
    io::sim::Node& node = sim.add_node("n");
    std::string events;
    PasswordQueue queue(node.world().workers, c.cost);
    for (int i = 0; i < c.tasks; ++i) REQUIRE(queue.run(std::make_unique<Login>(queue, events, "x")));
    CHECK_FALSE(queue.run(std::make_unique<Login>(queue, events, "y")));
    REQUIRE(sim.run_until([&] { return !queue.is_busy(); }, 100s));
    CHECK_EQ(events, std::string(static_cast<std::size_t>(c.tasks), 'x'));
    CHECK(queue.run(std::make_unique<Login>(queue, events, "z")));
    REQUIRE(sim.run_until([&] { return !queue.is_busy(); }, 10s));
  }
}

}  // namespace etcd
