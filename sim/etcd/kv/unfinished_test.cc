#include "sim/node/client/unfinished.h"

#include <doctest/doctest.h>

#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/single.h"
#include "sim/run.h"

namespace sim::etcd {

using namespace std::chrono_literals;

TEST_CASE("an `unfinished` line survives printing and parsing, and one above the limits is rejected") {
  struct Case {
    const char* text;
    bool is_one, is_good;
  };
  constexpr Case cases[] = {
      {"unfinished 12 100000 5000", true, true}, {"unfinished 1 0 0", true, true},       {"put k0 10", false, true},
      {"unfinished 12 100000", true, false},     {"unfinished 1001 1 1", true, false},   {"unfinished 1 1048577 1", true, false},
      {"unfinished 1 1 -1", true, false},        {"unfinished 1 1 1 more", true, false}, {"unfinished one 1 1", true, false},
      {"unfinished 1 2 3 http", true, true},
  };
  for (const Case& c : cases) {
    CAPTURE(c.text);
    const base::Result<std::optional<UnfinishedLine>> parsed = parse_unfinished_line({3, 7, 1s, c.text});
    REQUIRE_EQ(parsed.has_value(), c.is_good);
    if (!parsed) continue;
    CHECK_EQ(parsed->has_value(), c.is_one);
    if (*parsed) CHECK_EQ(to_text(**parsed), c.text);
  }
}

TEST_CASE("unfinished requests do not keep other clients from being served") {
  Plan plan = make_cluster()->draw_plan(1);
  plan.members = 3;
  plan.learners = 0;
  plan.clients = 2;
  plan.actions.clear();
  plan.broken.clear();
  plan.rates.clear();
  plan.operations.clear();
  plan.faults_until = 6s;
  plan.duration = 20s;
  for (std::uint32_t number = 0; number < 40; ++number) plan.operations.push_back({0, number, 500ms + 100ms * number, "put k0 20"});
  plan.operations.push_back({0, 40, 10s, "get k *"});
  for (std::uint32_t number = 0; number < 8; ++number)
    plan.operations.push_back(
        {1, number, 400ms + 200ms * number, "unfinished 30 100000 " + std::to_string(number % 2 * 3000) + (number < 4 ? "" : " http")});
  const base::Result<Outcome> outcome = sim::run(*make_cluster(), plan);
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  CHECK_EQ(outcome->counts.at("unfinished"), 240);
  CHECK_GE(outcome->counts.at("acknowledged"), 35);
}

// The member ends these requests while the cluster is idle, and earlier than usual (scenario single, seed 120745).
TEST_CASE("memory that unfinished requests hold is not reported as a leak") {
  Plan plan;
  plan.scenario = "single";
  plan.faults_until = 10s;
  plan.duration = 45s;
  plan.sizes["memory_limit_bytes"] = 95604;
  plan.operations = {{0, 0, 9500ms, "unfinished 22 4 0"}};
  const base::Result<Outcome> outcome = sim::run(*make_single(), plan);
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
}

}  // namespace sim::etcd
