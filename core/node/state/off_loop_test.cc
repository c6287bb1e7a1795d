#include "core/node/state/off_loop.h"

#include <doctest/doctest.h>

#include <string>

#include "io/sim/simulation.h"

namespace node {
namespace {

using namespace std::chrono_literals;

// Records its events, and adds another task when it finishes.
struct Walker final : WorkerTask {
  Walker(OffLoop& its_off_loop, std::string& its_events, int its_followers)
      : off_loop(its_off_loop), events(its_events), followers(its_followers) {}
  ~Walker() override { events += "freed "; }
  void run() override { events += "ran "; }
  void finished() override {
    events += "finished ";
    if (followers > 0) off_loop.run(std::make_unique<Walker>(off_loop, events, followers - 1));
  }
  OffLoop& off_loop;
  std::string& events;
  const int followers;
};

struct OffLoopIdle final : io::Completion {
  void complete(base::Status /*status*/) override { is_told = true; }
  bool is_told = false;
};

}  // namespace

TEST_CASE("tasks run in order, may add more tasks, and are freed off the loop") {
  io::sim::Simulation sim(1);
  io::sim::Node& node = sim.add_node("n");
  std::string events;
  OffLoop off_loop(node.world().workers);
  CHECK_FALSE(off_loop.is_busy());
  off_loop.run(std::make_unique<Walker>(off_loop, events, 1));
  const auto garbage = std::make_shared<int>(1);
  off_loop.free(std::shared_ptr<void>(garbage));
  CHECK_EQ(off_loop.task_count(), 1);
  CHECK_EQ(garbage.use_count(), 2);
  OffLoopIdle done;
  off_loop.wait(done);
  CHECK_EQ(events, "");
  REQUIRE(sim.run_until([&] { return done.is_told; }, 10s));
  CHECK_EQ(events, "ran finished ran finished freed freed ");
  CHECK_EQ(garbage.use_count(), 1);
  CHECK_EQ(off_loop.task_count(), 0);
  CHECK_FALSE(off_loop.is_busy());
}

}  // namespace node
