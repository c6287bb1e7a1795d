#include "sim/plan/leader_faults.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

#include "sim/plan/rates.h"

namespace sim {

namespace {

constexpr base::Duration kLeaderFaultElection = std::chrono::milliseconds(400);

Plan leader_faults_of(std::uint64_t seed, std::uint32_t members) {
  io::sim::Decisions decisions(seed);
  Plan plan;
  plan.members = members;
  plan.faults_until = kLeaderFaultsFor;
  plan.duration = 2 * kLeaderFaultsFor;
  draw_leader_faults(decisions, kLeaderFaultElection, plan);
  return plan;
}

}  // namespace

TEST_CASE("every leader-fault plan is valid, has many rounds, and corrupts no disk") {
  for (const std::uint32_t members : {1U, 2U, 3U, 5U}) {
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      CAPTURE(members);
      CAPTURE(seed);
      const Plan plan = leader_faults_of(seed, members);
      REQUIRE_EQ(contradiction(plan), "");
      CHECK(faults_of(plan.rates).has_value());
      CHECK_GE(plan.actions.size(), 7);
      CHECK(std::ranges::is_sorted(plan.actions, {}, &Action::at));
      CHECK_LT(plan.actions.back().at, plan.faults_until);
      std::set<std::uint32_t> ids;
      for (const Action& action : plan.actions) ids.insert(action.id);
      CHECK_EQ(ids.size(), plan.actions.size());
      CHECK(std::ranges::none_of(plan.actions, spoils_a_disk, &Action::kind));
    }
  }
}

TEST_CASE("in a cluster, most faults of a leader-fault run target the leader") {
  std::size_t all = 0;
  std::size_t aimed = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    for (const Action& action : leader_faults_of(seed, 3).actions) {
      ++all;
      aimed += action.hits_leader || action.kind == ActionKind::cut_leader ? 1 : 0;
    }
  }
  CHECK_GT(3 * aimed, 2 * all);
}

TEST_CASE("critical periods lie around the fault and after the election, and end before the recovery phase") {
  using std::chrono::milliseconds;
  Plan plan;
  plan.faults_until = milliseconds(6000);
  plan.actions = {{.at = milliseconds(1000), .lasting = milliseconds(1500)}, {.at = milliseconds(5900), .lasting = milliseconds(1000)}};
  const std::vector<Period> periods = critical_periods(plan, kLeaderFaultElection);
  REQUIRE_EQ(periods.size(), 3);  // the election after the second fault is in the recovery phase
  CHECK_LT(periods[0].from, milliseconds(1000));
  CHECK_GT(periods[0].to, milliseconds(1000));
  CHECK_EQ(periods[1].from, milliseconds(1400));
  CHECK_GT(periods[1].to, milliseconds(2500));
  CHECK_LE(periods[2].to, plan.faults_until);
}

}  // namespace sim
