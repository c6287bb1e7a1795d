#include "sim/etcd/scenario/cluster.h"

#include <doctest/doctest.h>

#include <map>

#include "sim/run.h"

namespace sim::etcd {

namespace {

// A short run, so that a few of them fit into a test.
Plan short_plan(std::uint32_t members) {
  const std::unique_ptr<Scenario> scenario = make_cluster();
  Plan plan = scenario->draw_plan(1);
  plan.members = members;
  plan.learners = 0;
  plan.clients = 2;
  plan.actions.clear();
  plan.broken.clear();
  plan.rates.clear();
  plan.operations.clear();
  plan.faults_until = std::chrono::seconds(6);
  plan.duration = std::chrono::seconds(20);
  for (std::uint32_t client = 0; client < plan.clients; ++client) {
    for (std::uint32_t number = 0; number < 40; ++number) {
      const base::Duration at = std::chrono::milliseconds(500 + 100 * number);
      plan.operations.push_back({client, number, at, number % 2 == 0 ? "put k" + std::to_string(number % 5) + " 20" : "get k *"});
    }
    plan.operations.push_back({client, 40, std::chrono::seconds(10), "put k0 3"});
    plan.operations.push_back({client, 41, std::chrono::seconds(10), "get k *"});
  }
  return plan;
}

Action action_of(ActionKind kind, std::uint32_t member, std::vector<std::uint32_t> others, base::Duration at, base::Duration lasting) {
  Action action;
  action.kind = kind;
  action.member = member;
  action.others = std::move(others);
  action.at = at;
  action.lasting = lasting;
  return action;
}

Outcome run_cluster(const Plan& plan) {
  const std::unique_ptr<Scenario> scenario = make_cluster();
  const base::Result<Outcome> outcome = sim::run(*scenario, plan);
  REQUIRE(outcome);
  return *outcome;
}

}  // namespace

TEST_CASE("clusters have one to seven members, mostly an odd number of them" * doctest::test_suite("slow")) {
  const std::unique_ptr<Scenario> scenario = make_cluster();
  std::map<std::uint32_t, int> sizes;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    const Plan plan = scenario->draw_plan(seed);
    ++sizes[plan.members];
    CHECK_EQ(contradiction(plan), "");
    CHECK_GE(plan.duration, std::chrono::seconds(60));
  }
  CHECK_EQ(sizes.size(), 7);
  CHECK_GT(sizes[3] + sizes[5] + sizes[7], 250);
}

TEST_CASE("a cluster of any size answers, whatever number of it may be missing") {
  for (std::uint32_t members = 1; members <= kMembersMax; ++members) {
    for (int missing = 0; missing < 2; ++missing) {
      Plan plan = short_plan(members);
      for (std::uint32_t member = 0; missing == 1 && member < members - quorum_of(members); ++member) {
        plan.broken.push_back({member, static_cast<Ailment>(member % kAilmentCount)});
      }
      CAPTURE(members);
      CAPTURE(missing);
      const Outcome outcome = run_cluster(plan);
      CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
      CHECK_GE(outcome.counts.at("acknowledged"), 60);
    }
  }
}

TEST_CASE("the whole group loses its power at one instant, and nothing that it said") {
  Plan plan = short_plan(3);
  plan.actions = {action_of(ActionKind::power_loss, 1, {0, 2}, std::chrono::seconds(3), std::chrono::milliseconds(200))};
  const Outcome outcome = run_cluster(plan);
  CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
  CHECK_EQ(outcome.crashes.total, 3);
}

TEST_CASE("a leader that is cut off whoever it is leaves the others to another, and clients are answered") {
  Plan plan = short_plan(3);
  plan.actions = {action_of(ActionKind::cut_leader, 1, {}, std::chrono::seconds(2), std::chrono::seconds(4))};
  const Outcome outcome = run_cluster(plan);
  CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
  CHECK_GT(outcome.faults[io::sim::FaultKind::network_partition], 0);
}

TEST_CASE("a leader and all who take over from it are asked to end, one right after the other, and each comes back") {
  Plan plan = short_plan(3);
  for (std::uint32_t round = 0; round < 3; ++round) {
    Action stop = action_of(ActionKind::process_stop, 0, {1, 2}, std::chrono::milliseconds(1500 + 1500 * round), std::chrono::milliseconds(100));
    stop.id = round;
    stop.hits_leader = true;
    stop.delay = std::chrono::milliseconds(1 + 200 * round);
    plan.actions.push_back(stop);
  }
  const Outcome outcome = run_cluster(plan);
  CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
  CHECK_GE(outcome.faults[io::sim::FaultKind::process_stop], 6);
  CHECK_EQ(outcome.crashes.total, 0);
}

TEST_CASE("a crash that is meant for the leader strikes it, whichever member the plan names") {
  for (std::uint32_t member = 0; member < 2; ++member) {
    Plan plan = short_plan(3);
    plan.actions = {action_of(ActionKind::power_loss, member, {}, std::chrono::seconds(4), std::chrono::seconds(1))};
    plan.actions[0].moment = Moment::syncing;
    plan.actions[0].hits_leader = true;
    const Outcome outcome = run_cluster(plan);
    CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
    CHECK_EQ(outcome.crashes.total, 1);
    plan.actions[0].member = member + 1;
    CHECK(run_cluster(plan).digest == outcome.digest);
  }
}

TEST_CASE("a group bears it that its leader is suspended, cannot be dialled, or gets no file descriptor") {
  for (const ActionKind kind : {ActionKind::pause, ActionKind::one_way_dial, ActionKind::no_descriptors}) {
    CAPTURE(to_text(kind));
    Plan plan = short_plan(3);
    plan.actions = {action_of(kind, 0, {}, std::chrono::seconds(2), std::chrono::seconds(3))};
    plan.actions[0].is_suspension = plan.actions[0].hits_leader = kind == ActionKind::pause;
    if (kind == ActionKind::one_way_dial) plan.actions[0].others = {1, 2};
    if (kind == ActionKind::no_descriptors) plan.actions.push_back(action_of(ActionKind::process_kill, 0, {}, std::chrono::milliseconds(2500), {}));
    const Outcome outcome = run_cluster(plan);
    CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
    const io::sim::FaultKind met = kind == ActionKind::pause          ? io::sim::FaultKind::suspension
                                   : kind == ActionKind::one_way_dial ? io::sim::FaultKind::network_one_way
                                                                      : io::sim::FaultKind::no_descriptor;
    CHECK_GT(outcome.faults[met], 0);
  }
}

TEST_CASE("whoever puts a key with a lease that nobody granted is refused, and that is right") {
  Plan plan = short_plan(3);
  std::uint64_t leased = 0;
  for (Operation& operation : plan.operations) {
    if (operation.number % 8 != 0 || operation.number == 40) continue;
    operation.what = operation.number % 16 == 0 ? "put k1 20 lease=7" : "txn [ k1 lease = 0 ] [ get k1 ; put k1 9 lease=7 ] [ ]";
    ++leased;
  }
  const Outcome outcome = run_cluster(plan);
  CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
  CHECK_EQ(outcome.counts.at("refused"), leased);
}

TEST_CASE("what a member forgets without noticing, the others give it again" * doctest::test_suite("slow")) {
  std::uint64_t forgotten = 0;
  // Only a bit of the last synced batch is forgotten, and few draws hit that.
  for (std::uint32_t i = 0; i < 90 || (forgotten == 0 && i < 900); ++i) {
    CAPTURE(i);
    Plan plan = short_plan(5);
    const base::Duration at = std::chrono::milliseconds(2000 + 11 * (i % 90));
    plan.actions = {action_of(ActionKind::bit_rot, i % 5, {}, at, {}),
                    action_of(ActionKind::power_loss, i % 5, {}, at + std::chrono::microseconds(1), std::chrono::milliseconds(200))};
    plan.actions[0].part = Part::log;
    plan.actions[0].id = 2 * i;
    plan.actions[1].id = 2 * i + 1;
    const Outcome outcome = run_cluster(plan);
    CHECK_MESSAGE((outcome.verdict.kind == VerdictKind::pass || outcome.is_beyond), outcome.verdict.message);
    CHECK_FALSE(outcome.verdict.is_failure());
    const auto found = outcome.losses.find("forgotten");
    if (!outcome.is_beyond && found != outcome.losses.end()) forgotten += found->second;
  }
  CHECK_GT(forgotten, 0);
}

TEST_CASE("two runs of a cluster are one run") {
  Plan plan = short_plan(5);
  plan.rates = {{"link.reset", 2000}, {"peer.corrupt", 2000}, {"link.stall", 2000}};
  plan.actions = {action_of(ActionKind::partition, 0, {1}, std::chrono::seconds(1), std::chrono::seconds(2)),
                  action_of(ActionKind::reset_links, 2, {3, 4}, std::chrono::seconds(2), {}),
                  action_of(ActionKind::process_kill, 3, {4}, std::chrono::seconds(3), std::chrono::milliseconds(700))};
  const Outcome one = run_cluster(plan);
  const Outcome other = run_cluster(plan);
  CHECK_MESSAGE(one.verdict.kind == VerdictKind::pass, one.verdict.message);
  CHECK_EQ(base::to_text(one.digest), base::to_text(other.digest));
}

}  // namespace sim::etcd
