#include "sim/etcd/checks/misuse.h"

#include <doctest/doctest.h>

#include "sim/etcd/scenario/single.h"
#include "sim/run.h"

namespace sim::etcd {

namespace {

// One member without faults, and one client.
Plan plan_of_misuses(const std::vector<std::string>& names) {
  Plan plan;
  plan.scenario = "single";
  plan.clients = 1;
  plan.faults_until = std::chrono::seconds(2);
  plan.duration = std::chrono::seconds(20);
  for (const std::string& name : names) {
    plan.operations.push_back({0, static_cast<std::uint32_t>(plan.operations.size()), plan.faults_until, "misuse " + name});
  }
  return plan;
}

}  // namespace

TEST_CASE("a member responds to every misuse as the table specifies") {
  std::vector<std::string> names;
  for (const Misuse& one : misuses()) names.emplace_back(one.name);
  const base::Result<Outcome> outcome = sim::run(*make_single(), plan_of_misuses(names));
  REQUIRE(outcome);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  CHECK_EQ(outcome->counts.at("misuses_answered"), names.size());
}

TEST_CASE("a plan may only name misuses from the table") {
  const base::Result<Outcome> outcome = sim::run(*make_single(), plan_of_misuses({"of-no-kind"}));
  REQUIRE_FALSE(outcome);
  CHECK_NE(outcome.error().detail.find("`misuse of-no-kind` names no request"), std::string::npos);
}

}  // namespace sim::etcd
