#include "core/node/request/slice_queue.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/sim/simulation.h"
#include "io/work_list.h"

namespace node {
namespace {

using namespace std::chrono_literals;

struct SliceFixture {
  SliceFixture() : node(sim.add_node("m1")), queue(node.world().loop) {}
  io::Budget& budget() const { return node.world().loop.budget(); }
  // Runs until the queue is empty. Returns the longest turn.
  base::Duration run() {
    base::Duration longest{};
    for (; sim.step(); ++turns) longest = std::max(longest, node.host().last_turn().spent());
    return longest;
  }

  io::sim::Simulation sim{1};
  io::sim::Node& node;
  SliceQueue queue;
  std::vector<std::string> done;  // in this order
  int turns = 0;
};

// An operation with a number of slices, each of 400 us or of the given work.
class Job final : public Sliced {
 public:
  Job(SliceFixture& fixture, std::string name, std::uint64_t connection, int slices, std::uint64_t keys = 5000)
      : slices_left(slices), fixture_(fixture), name_(std::move(name)), connection_(connection), keys_(keys) {}
  void run_slice() override {
    fixture_.budget().pay(io::Work::key_seen, keys_);
    if (--slices_left > 0) return fixture_.queue.add(*this);
    fixture_.done.push_back(name_);
  }
  std::uint64_t connection() const override { return connection_; }

  int slices_left;

 private:
  SliceFixture& fixture_;
  std::string name_;
  std::uint64_t connection_;
  std::uint64_t keys_;
};

}  // namespace

TEST_CASE("connections have equal shares of the work, however much each asks for") {
  SliceFixture test;
  std::vector<std::unique_ptr<Job>> many;
  many.reserve(100);
  for (int i = 0; i < 100; ++i) many.push_back(std::make_unique<Job>(test, "one of many", 1, 20));
  for (const std::unique_ptr<Job>& job : many) test.queue.add(*job);
  Job alone(test, "alone", 2, 20);
  test.queue.add(alone);
  CHECK_LT(test.run(), 5ms);
  REQUIRE_EQ(test.done.size(), 101);
  // By then the other connection has done the same amount of work: its first slices, and then one job after the other.
  const auto place = std::find(test.done.begin(), test.done.end(), "alone") - test.done.begin();
  CHECK_LE(place, 5);
}

TEST_CASE("within a connection it is first come, first served") {
  SliceFixture test;
  std::vector<std::unique_ptr<Job>> jobs;
  for (const char* name : {"a", "b", "c", "d"}) jobs.push_back(std::make_unique<Job>(test, name, 1, 5));
  for (const std::unique_ptr<Job>& job : jobs) test.queue.add(*job);
  test.run();
  CHECK_EQ(test.done, std::vector<std::string>{"a", "b", "c", "d"});
}

TEST_CASE("a new operation does not wait for the long reads of its connection") {
  SliceFixture test;
  std::vector<std::unique_ptr<Job>> exports;
  exports.reserve(20);
  for (int i = 0; i < 20; ++i) exports.push_back(std::make_unique<Job>(test, "export", 1, 100));
  for (const std::unique_ptr<Job>& job : exports) test.queue.add(*job);
  test.sim.run_for(30ms);
  CHECK(test.done.empty());
  Job key(test, "key", 1, 1, 1);
  test.queue.add(key);
  test.sim.run_for(5ms);
  CHECK_EQ(test.done, std::vector<std::string>{"key"});
  test.run();
}

TEST_CASE("a turn goes on with small work while its budget lasts, and not much longer") {
  SliceFixture test;
  std::vector<std::unique_ptr<Job>> jobs;
  jobs.reserve(2000);
  for (int i = 0; i < 2000; ++i) jobs.push_back(std::make_unique<Job>(test, "", 1 + static_cast<std::uint64_t>(i) % 7, 1, 10));
  for (const std::unique_ptr<Job>& job : jobs) test.queue.add(*job);
  const base::Duration longest = test.run();
  CHECK_GE(longest, 2'500us);
  CHECK_LT(longest, 2'600us);
  CHECK_EQ(test.done.size(), 2000);
  CHECK_LT(test.turns, 10);
}

TEST_CASE("a little is done although others spend every turn's budget") {
  struct Hog final {
    explicit Hog(SliceFixture& fixture) : test(fixture) {}
    void on_end_of_turn() {
      test.budget().pay(io::Work::row_added, 2000);
      test.queue.add(job);
    }
    SliceFixture& test;
    Job job{test, "job", 1, 1};
    io::EndOfTurn hook{[this] { on_end_of_turn(); }};
  };
  SliceFixture test;
  Hog hog(test);
  test.node.world().loop.on_next_turn(hog.hook);
  CHECK_LT(test.run(), 5ms);
  CHECK_EQ(test.done.size(), 1);
}

TEST_CASE("work starts immediately if there is budget and the queue is empty") {
  struct Starter final {
    explicit Starter(SliceFixture& fixture) : test(fixture) {}
    void on_end_of_turn() {
      test.queue.begin(small);
      CHECK_EQ(test.done, std::vector<std::string>{"small"});
      test.queue.begin(large);  // and goes on later
      CHECK_EQ(large.slices_left, 2);
      test.queue.begin(second);
      CHECK_EQ(test.done.size(), 2);
      test.budget().pay(io::Work::row_added, 2000);
      test.queue.begin(late);
      CHECK_EQ(test.done.size(), 2);
    }
    SliceFixture& test;
    Job small{test, "small", 1, 1, 1};
    Job large{test, "large", 1, 3};
    Job second{test, "second", 2, 1, 1};
    Job late{test, "late", 2, 1, 1};
    io::EndOfTurn hook{[this] { on_end_of_turn(); }};
  };
  SliceFixture test;
  Starter starter(test);
  test.node.world().loop.on_next_turn(starter.hook);
  test.run();
  CHECK_EQ(test.done, std::vector<std::string>{"small", "second", "large", "late"});
}

TEST_CASE("an operation that reuses another one's address counts as new") {
  struct Successor final : Sliced {
    Successor(SliceFixture& fixture, std::optional<Successor>& where, int which) : test(fixture), place(where), number(which) {}
    void run_slice() override {
      if (number == 2) return test.done.push_back("second");
      SliceFixture& fixture = test;
      std::optional<Successor>& here = place;
      here.emplace(fixture, here, 2);  // ends this one
      fixture.queue.add(*here);
    }
    std::uint64_t connection() const override { return 1; }
    SliceFixture& test;
    std::optional<Successor>& place;
    int number;
  };
  SliceFixture test;
  std::vector<std::unique_ptr<Job>> exports;
  exports.reserve(20);
  for (int i = 0; i < 20; ++i) exports.push_back(std::make_unique<Job>(test, "export", 1, 100));
  for (const std::unique_ptr<Job>& job : exports) test.queue.add(*job);
  test.sim.run_for(30ms);
  CHECK(test.done.empty());
  std::optional<Successor> place;
  place.emplace(test, place, 1);
  test.queue.add(*place);
  test.sim.run_for(5ms);
  CHECK_EQ(test.done, std::vector<std::string>{"second"});
  test.run();
}

TEST_CASE("an operation that leaves the queue is not called, and the others are") {
  SliceFixture test;
  Job stays(test, "stays", 1, 3);
  Job alone(test, "alone", 2, 3);
  {
    Job gone(test, "gone", 1, 3);
    test.queue.add(gone);
    test.queue.add(stays);
    test.queue.add(alone);
    alone.unlink();
  }
  test.run();
  CHECK_EQ(test.done, std::vector<std::string>{"stays"});
  test.queue.add(alone);
  test.run();
  CHECK_EQ(test.done.size(), 2);
}

}  // namespace node
