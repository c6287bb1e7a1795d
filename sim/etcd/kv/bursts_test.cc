#include "sim/etcd/kv/bursts.h"

#include <doctest/doctest.h>

#include "sim/etcd/scenario/single.h"
#include "sim/run.h"

namespace sim::etcd {

using namespace std::chrono_literals;

TEST_CASE("a `together` line survives printing and parsing, and one above the limits is rejected") {
  struct Case {
    const char* text;
    bool is_one, is_good;
  };
  constexpr Case cases[] = {
      {"together 60 100 80", true, true},   {"together 1 0 0", true, true},     {"put k0 10", false, true},
      {"together 60 100", true, false},     {"together 1001 1 1", true, false}, {"together 1 129 1", true, false},
      {"together 1 1 1001", true, false},   {"together 1 1 1 1", true, false},  {"together -1 1 1", true, false},
      {"together 9 1 1 stale", true, true},
  };
  for (const Case& c : cases) {
    CAPTURE(c.text);
    const base::Result<std::optional<BurstLine>> parsed = parse_burst_line({3, 7, 1s, c.text});
    REQUIRE_EQ(parsed.has_value(), c.is_good);
    if (!parsed) continue;
    CHECK_EQ(parsed->has_value(), c.is_one);
    if (*parsed) CHECK_EQ(to_text(**parsed), c.text);
  }
}

TEST_CASE("every request of a burst gets a response") {
  Plan plan = make_single()->draw_plan(1);
  plan.clients = 2;
  plan.actions.clear();
  plan.rates.clear();
  plan.operations = {{0, 0, 500ms, "put k0 20"}, {1, 0, 1s, "together 60 100 80"}, {1, 1, 2s, "together 300 1 20"}};
  plan.faults_until = 6s;
  plan.duration = 20s;
  const base::Result<Outcome> outcome = sim::run(*make_single(), plan);
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  CHECK_EQ(outcome->counts.at("together"), 360);
  CHECK_EQ(outcome->counts.at("acknowledged"), 361);
}

}  // namespace sim::etcd
