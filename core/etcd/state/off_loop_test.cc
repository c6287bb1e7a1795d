#include "core/etcd/state/off_loop.h"

#include <doctest/doctest.h>

#include <string>

#include "io/sim/simulation.h"

namespace etcd {
namespace {

using namespace std::chrono_literals;

// Records its events, and adds another task when it finishes.
struct Walker final : WorkerTask {
  Walker(OffLoop& its_off_loop, std::string& its_story, int its_followers)
      : off_loop(its_off_loop), story(its_story), followers(its_followers) {}
  ~Walker() override { story += "freed "; }
  void run() override { story += "ran "; }
  void finished() override {
    story += "finished ";
    if (followers > 0) off_loop.run(std::make_unique<Walker>(off_loop, story, followers - 1));
  }
  OffLoop& off_loop;
  std::string& story;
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
  std::string story;
  OffLoop off_loop(node.world().workers);
  CHECK_FALSE(off_loop.is_busy());
  off_loop.run(std::make_unique<Walker>(off_loop, story, 1));
  const auto garbage = std::make_shared<int>(1);
  off_loop.free(std::shared_ptr<void>(garbage));
  CHECK_EQ(off_loop.task_count(), 1);
  CHECK_EQ(garbage.use_count(), 2);
  OffLoopIdle done;
  off_loop.wait(done);
  CHECK_EQ(story, "");
  REQUIRE(sim.run_until([&] { return done.is_told; }, 10s));
  CHECK_EQ(story, "ran finished ran finished freed freed ");
  CHECK_EQ(garbage.use_count(), 1);
  CHECK_EQ(off_loop.task_count(), 0);
  CHECK_FALSE(off_loop.is_busy());
}

}  // namespace etcd
