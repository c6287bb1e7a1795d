#include "io/budget.h"

#include <doctest/doctest.h>

#include <chrono>

#include "io/sim/simulation.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace io::sim {

namespace {

using namespace std::chrono_literals;

struct Worker final {
  explicit Worker(Node& node) : world(node.world()) {}
  void on_end_of_turn() {
    began.push_back(world.clock.now());
    world.loop.budget().pay(Work::row_added, 2000);
    if (began.size() < 3) world.loop.on_next_turn(hook);
  }
  const io::World& world;
  std::vector<base::Instant> began;
  EndOfTurn hook{[this] { on_end_of_turn(); }};
};

}  // namespace

TEST_CASE("an application's kind of work is charged at its price and named") {
  Budget budget;
  budget.pay(Work::key_seen);
  budget.pay(OwnWork{0, "job_seen", 900});
  CHECK_EQ(budget.spent().count(), price_of(Work::key_seen) + 900);
  CHECK_EQ(budget.steps(), 2);
  CHECK_EQ(to_text(budget), "key_seen 1, job_seen 1");
}

TEST_CASE("a budget sums the charged work, and reports what is left") {
  Budget budget;
  CHECK_EQ(Slice::of_the_rest(budget).left(Work::row_added), 1250);
  budget.pay(Work::row_added, 1200);
  budget.pay(Work::key_seen, 7);
  CHECK_FALSE(budget.is_spent());
  CHECK_EQ(Slice::of_the_rest(budget).left(Work::row_added), 49);
  budget.pay(Work::row_added, 50);
  CHECK(budget.is_spent());
  CHECK_EQ(Slice::of_the_rest(budget).left(Work::row_added), 1);
  CHECK_EQ(to_text(budget), "key_seen 7, row_added 1250");
  CHECK_EQ(budget.spent(), 2'500'560ns);
  budget.begin_turn();
  CHECK_EQ(budget.spent(), 0ns);
  CHECK_EQ(to_text(budget), "");
}

TEST_CASE("a slice has either its own share or the rest of the turn's") {
  Budget budget;
  budget.pay(Work::row_added, 1000);
  const Slice own(budget);
  const Slice rest = Slice::of_the_rest(budget);
  const Slice short_one(budget, 3);
  CHECK_EQ(own.left(Work::row_added), 1250);
  CHECK_EQ(rest.left(Work::row_added), 250);
  CHECK_EQ(short_one.left(Work::row_added), 3);
  budget.pay(Work::kilobyte, 5);  // no step
  CHECK_FALSE(short_one.is_over());
  budget.pay(Work::key_seen, 3);
  CHECK(short_one.is_over());
  CHECK_FALSE(rest.is_over());
  budget.pay(Work::row_added, 250);
  CHECK(rest.is_over());
  CHECK_EQ(rest.left(Work::row_added), 1);
  CHECK_FALSE(own.is_over());
  budget.pay(Work::row_added, 1000);
  CHECK(own.is_over());
  CHECK_FALSE(Slice::unlimited(budget).is_over());
}

TEST_CASE("a simulated turn lasts as long as the work that it did") {
  Simulation sim(1);
  Node& node = sim.add_node("n");
  Worker worker(node);
  node.world().loop.on_next_turn(worker.hook);
  sim.run_for(1s);
  REQUIRE_EQ(worker.began.size(), 3);
  CHECK_GE(worker.began[1] - worker.began[0], 4ms);
  CHECK_LT(worker.began[1] - worker.began[0], 5ms);
  CHECK_GE(worker.began[2] - worker.began[1], 4ms);
}

}  // namespace io::sim
