#include "sim/node/checks/round.h"

#include <doctest/doctest.h>

#include "sim/etcd/scenario/cluster.h"
#include "sim/etcd/scenario/membership.h"
#include "sim/run.h"

namespace sim::etcd {

using namespace std::chrono_literals;

namespace {

// Three members, one of which stays down, and a client that queries them all.
Plan small(Plan plan) {
  plan.members = 3;
  plan.learners = 0;
  plan.clients = 1;
  plan.actions.clear();
  plan.rates.clear();
  plan.speaks_later.clear();
  plan.faults_until = 2s;
  plan.duration = 20s;
  sim::Broken down;
  down.member = 1;
  down.ailment = Ailment::down;
  plan.broken = {down};
  plan.operations = {{0, 0, plan.faults_until, "round"}};
  return plan;
}

}  // namespace

TEST_CASE("every member that is not broken responds in the recovery phase") {
  const base::Result<Outcome> outcome = sim::run(*make_cluster(), small(make_cluster()->draw_plan(1)));
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  CHECK_EQ(outcome->counts.at("round_answers"), 18);
}

TEST_CASE("a plan with a round must not change the membership") {
  Plan plan = small(make_membership()->draw_plan(1));
  plan.spares = 1;
  const base::Result<Outcome> outcome = sim::run(*make_membership(), plan);
  REQUIRE_FALSE(outcome);
  CHECK_NE(outcome.error().detail.find("a plan that changes the membership"), std::string::npos);
}

}  // namespace sim::etcd
