#include "io/sim/late_work.h"

#include <doctest/doctest.h>

#include <chrono>
#include <vector>

#include "io/sim/simulation.h"
#include "io/sim/test_programs.h"

namespace io::sim {

using namespace std::chrono_literals;

TEST_CASE("in about half of the seeds a queue's job starts and completes late, and timers fire meanwhile") {
  int late_seeds = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Simulation sim(seed);
    Node& node = sim.add_node("m1");
    node.faults().late_work_per_million = 1'000'000;
    const auto queue = node.world().workers.open_queue("store");
    testing::TestJob job([] {});
    bool has_fired = false;
    testing::TestTimer timer([&] { has_fired = true; });
    node.world().clock.arm(timer, node.world().clock.now() + 500us);
    queue->submit(job);
    REQUIRE(sim.run_until([&] { return has_fired; }, 1ms));
    const bool is_late = job.runs == 0;
    CHECK_EQ(sim.counters()[FaultKind::late_work], is_late ? 1 : 0);
    REQUIRE(sim.run_until([&] { return job.finishes == 1; }, 1s));
    CHECK_EQ(sim.counters()[FaultKind::late_work], is_late ? 2 : 0);
    late_seeds += is_late ? 1 : 0;
  }
  CHECK_GT(late_seeds, 10);
  CHECK_LT(late_seeds, 30);
}

TEST_CASE("late deferred turns keep their order, and do not hold up a hook at the end of a turn") {
  int late_seeds = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Simulation sim(seed);
    Node& node = sim.add_node("m1");
    node.faults().late_work_per_million = 1'000'000;
    std::vector<int> order;
    testing::TestHook first([&] { order.push_back(1); });
    testing::TestHook second([&] { order.push_back(2); });
    testing::TestHook at_end([&] { order.push_back(0); });
    node.world().loop.on_next_turn(first);
    node.world().loop.on_next_turn(second);
    sim.run_for(100us);
    if (!order.empty()) continue;
    ++late_seeds;
    node.world().loop.at_end_of_turn(at_end);
    sim.run_for(100us);
    CHECK_EQ(order, std::vector<int>{0});
    sim.run_for(1s);
    CHECK_EQ(order, std::vector<int>{0, 1, 2});
  }
  CHECK_GT(late_seeds, 0);
}

}  // namespace io::sim
