#include "sim/etcd/sizes/clock_errors.h"

#include <doctest/doctest.h>

namespace sim::etcd {

namespace {

using namespace std::chrono_literals;


// Fast by a quarter in [10 s, 20 s), slow by a fifth in [15 s, 30 s).
ClockErrors two_drifts() {
  Plan plan;
  Action fast;
  fast.kind = ActionKind::clock_drift;
  fast.at = 10s;
  fast.lasting = 10s;
  fast.ppm = 250'000;
  Action slow = fast;
  slow.at = 15s;
  slow.lasting = 15s;
  slow.ppm = -200'000;
  Action pause = fast;
  pause.kind = ActionKind::pause;
  pause.at = 0s;
  plan.actions = {pause, fast, slow};
  return ClockErrors(plan);
}

}  // namespace

TEST_CASE("a time is over early on a clock that runs fast, and late on one that runs slow, for as long as it does") {
  struct Case { const char* name; int since_ms, by_ms, earliest_ms, latest_ms; };
  constexpr Case cases[] = {
      {"before all drifts", 0, 5'000, 5'000, 5'000},
      {"into the fast one", 8'000, 7'000, 14'000, 15'000},
      {"within it", 10'000, 5'000, 14'000, 15'000},
      {"out of it", 19'000, 2'400, 21'150, 22'000},
      {"into the slow one", 14'000, 5'000, 18'000, 20'000},
      {"out of the slow one", 29'000, 1'800, 30'800, 31'000},
      {"after all drifts", 40'000, 5'000, 45'000, 45'000},
  };
  const ClockErrors clocks = two_drifts();
  for (const Case& c : cases) {
    CAPTURE(c.name);
    // To the millisecond: the last digits are rounded.
    CHECK_EQ((clocks.earliest(std::chrono::milliseconds(c.since_ms), std::chrono::milliseconds(c.by_ms)) + 1ms / 2) / 1ms, c.earliest_ms);
    CHECK_EQ((clocks.latest(std::chrono::milliseconds(c.since_ms), std::chrono::milliseconds(c.by_ms)) + 1ms / 2) / 1ms, c.latest_ms);
  }
}

TEST_CASE("hours of drift are no microsecond wrong") {
  Plan plan;
  Action fast;
  fast.kind = ActionKind::clock_drift;
  fast.at = 0s;
  fast.lasting = 2h;
  fast.ppm = 174'161;
  plan.actions = {fast};
  const base::Duration shown = 1h + 999'999ns;
  const base::Duration at = ClockErrors(plan).earliest({}, shown);
  CHECK_LT(std::chrono::abs(at + at * 174'161 / 1'000'000 - shown), 1us);
}

TEST_CASE("a clock that stands still is behind by all of that time, and ahead by none") {
  Plan plan;
  Action suspension;
  suspension.kind = ActionKind::pause;
  suspension.is_suspension = true;
  suspension.at = 10s;
  suspension.lasting = 3s;
  plan.actions = {suspension};
  const ClockErrors clocks(plan);
  CHECK_EQ(clocks.latest(9s, 2s), 14s);
  CHECK_EQ(clocks.latest(11s, 1s), 14s);
  CHECK_EQ(clocks.latest(13s, 1s), 14s);
  CHECK_EQ(clocks.earliest(9s, 2s), 11s);
}

TEST_CASE("where no clock is wrong, time is what it says") {
  CHECK_EQ(ClockErrors().earliest(3s, 1'234ms), 4'234ms);
  CHECK_EQ(ClockErrors().latest(3s, 1'234ms), 4'234ms);
}

}  // namespace sim::etcd
