#include "io/memory_ledger.h"

#include <doctest/doctest.h>

#include <deque>

#include "io/sim/simulation.h"

namespace io::sim {

namespace {

struct TestBuilder final : MemoryWaiter {
  void on_memory() override { ++calls; }
  int calls = 0;
};

struct Lent {
  explicit Lent(std::uint64_t bound) : ledger(sim.add_node("member").world().loop) { ledger.set_bound(bound); }
  Simulation sim{1};
  MemoryLedger ledger;
};

}  // namespace

TEST_CASE("large responses proceed within half of the limit, and one at a time beyond it") {
  Lent lent(1000);
  MemoryLedger& ledger = lent.ledger;
  std::deque<TestBuilder> answers(4);
  for (TestBuilder& answer : answers) CHECK(ledger.may_build(answer, 0));
  CHECK(ledger.may_build(answers[0], 300));
  CHECK(ledger.may_build(answers[1], 250));  // it proceeds although memory is short
  CHECK(ledger.may_build(answers[1], 900));
  CHECK_FALSE(ledger.may_build(answers[0], 300));
  CHECK_FALSE(ledger.may_build(answers[2], 0));
  ledger.end_building(answers[1]);
  ledger.take(MemoryUse::answers, 900);  // until its client has read it
  CHECK_FALSE(ledger.may_build(answers[3], 0));
  lent.sim.run_for(std::chrono::seconds(1));
  for (const TestBuilder& answer : answers) CHECK_EQ(answer.calls, 0);
  ledger.end_building(answers[2]);  // its call has ended
  ledger.give_back(MemoryUse::answers, 900);
  lent.sim.run_for(std::chrono::seconds(1));
  for (const std::size_t i : {0U, 3U}) CHECK_EQ(answers[i].calls, 1);
  CHECK_EQ(answers[2].calls, 0);
  CHECK_EQ(ledger.exceeded(), 200);
  for (TestBuilder& answer : answers) ledger.end_building(answer);
  CHECK_EQ(ledger.held(), 0);
}

TEST_CASE("large responses count for at most half against other uses, which leave them an eighth") {
  Lent lent(1000);
  MemoryLedger& ledger = lent.ledger;
  ledger.take(MemoryUse::answers, 5000);
  CHECK_GT(ledger.stream_bytes_max(), 0);
  CHECK_FALSE(ledger.is_short());
  ledger.take(MemoryUse::streams, 250);
  CHECK_EQ(ledger.stream_bytes_max(), 0);
  CHECK(ledger.is_short());
  CHECK_FALSE(ledger.is_full());
  ledger.give_back(MemoryUse::answers, 5000);
  ledger.take(MemoryUse::requests, 750);
  CHECK(ledger.is_full());
  TestBuilder answer;
  CHECK(ledger.may_build(answer, 124));
  ledger.end_building(answer);
  ledger.give_back(MemoryUse::streams, 250);
  ledger.give_back(MemoryUse::requests, 750);
}

TEST_CASE("large requests get half of the limit, and small ones the rest") {
  Lent lent(1'000'000);
  MemoryLedger& ledger = lent.ledger;
  ledger.take(MemoryUse::requests, 499'999);
  CHECK(ledger.has_room_for_request(0, 2'000'000));
  CHECK_FALSE(ledger.is_short_for_requests());
  ledger.take(MemoryUse::requests, 1);
  CHECK_FALSE(ledger.has_room_for_request(0, 20'000));
  CHECK(ledger.has_room_for_request(1, 20'000));  // what it holds itself does not count
  CHECK(ledger.has_room_for_request(0, 16'000));
  CHECK(ledger.is_short_for_requests());
  CHECK(ledger.has_room_for_costly_call());
  ledger.take(MemoryUse::requests, 200'000);
  CHECK_FALSE(ledger.has_room_for_costly_call());
  ledger.take(MemoryUse::output, 300'000);
  CHECK_FALSE(ledger.has_room_for_request(0, 1));
}

TEST_CASE("without a limit, memory is only counted") {
  Lent lent(UINT64_MAX);
  lent.ledger.take(MemoryUse::streams, std::size_t{1} << 60U);
  CHECK_EQ(lent.ledger.stream_bytes_max(), SIZE_MAX);
  CHECK_FALSE(lent.ledger.is_short());
  CHECK_EQ(lent.ledger.exceeded(), 0);
}

}  // namespace io::sim
