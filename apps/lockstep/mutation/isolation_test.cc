#include "apps/lockstep/mutation/isolation.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <numeric>

namespace lockstep {

namespace {

struct Isolated {
  Isolation::Switches guilty;
  int runs = 0;
};

// The run fails if all of `needed` are on.
Isolated isolate(unsigned count, const Isolation::Switches& needed, const Isolation::Switches& likely = {}) {
  Isolation::Switches all(count);
  std::iota(all.begin(), all.end(), 1);
  Isolation isolation(all, "first", likely, false);
  int runs = 0;
  for (std::optional<Isolation::Switches> on = isolation.next(); on; on = isolation.next()) {
    ++runs;
    isolation.on_result(std::ranges::includes(*on, needed) ? std::optional<std::string>("oracle") : std::nullopt);
  }
  return {isolation.failing(), runs};
}

}  // namespace

TEST_CASE("any one bug among many is isolated in a logarithmic number of runs") {
  for (const unsigned count : {1U, 2U, 3U, 7U, 300U}) {
    for (unsigned guilty = 1; guilty <= count; ++guilty) {
      const Isolated isolated = isolate(count, {guilty});
      REQUIRE(isolated.guilty == Isolation::Switches{guilty});
      REQUIRE_LE(isolated.runs, 20);
    }
  }
}

TEST_CASE("a right guess saves runs, and a wrong one costs one") {
  CHECK_EQ(isolate(300, {77}, {77}).runs, 2);
  CHECK_EQ(isolate(300, {77}, {78}).runs, isolate(300, {77}).runs + 1);
}

TEST_CASE("a failure without any bug is blamed on none, and one that needs two bugs on both") {
  for (const unsigned count : {1U, 2U, 5U, 300U}) CHECK(isolate(count, {}).guilty.empty());
  CHECK(isolate(300, {3, 250}).guilty == Isolation::Switches{3, 250});
}

}  // namespace lockstep
