#include "sim/service/scenario/scenario.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/service/testing/test_script.h"
#include "lockstep/simulation.h"
#include "sim/node/sizes/sizes.h"
#include "sim/run.h"

namespace sim::service {

namespace {

using namespace std::chrono_literals;
using ::service::testing::Script;
using ::service::testing::text;

// Version 2 of the service, which adds the method Later.
Workload script_workload() {
  lockstep::Simulation<Script> simulation([] { return std::make_unique<Script>(2); });
  simulation.action("put", 1, [](lockstep::TestClient& client) {
    const std::string steps = "put " + client.unique() + " v timer t" + std::to_string(client.number()) + " 300";
    static_cast<void>(client.call<script::Text>(client.pick({"Write", "Later"}), text(steps)));
  });
  return *Workload::make(simulation.workload());
}

// Three members without faults. Only the first runs the new version from the start.
Plan mixed_versions() {
  Plan plan;
  plan.scenario = "membership";
  plan.members = 3;
  plan.clients = 1;
  plan.faults_until = 24s;
  plan.duration = 60s;
  plan.speaks_later = {0};
  plan.sizes = {{"log_segment_bytes", 64 << 10}};
  plan.operations = {{0, 0, 2s, R"(Write 2000ms text: "put a 1 timer b 100000")"},
                     {0, 1, 3s, R"(Later 2000ms text: "put early 1")"},
                     {0, 2, 25s, R"(Later 2000ms text: "put late 1")"}};
  return plan;
}

Outcome passing_run(const Plan& plan) {
  const base::Result<Outcome> outcome = sim::run(*make_scenarios(script_workload()).front(), plan);
  REQUIRE_MESSAGE(outcome.has_value(), outcome.error().detail);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  return *outcome;
}

}  // namespace

TEST_CASE("a service is upgraded, gains a member, and is restored from a backup") {
  Plan plan = mixed_versions();
  plan.spares = 1;
  plan.speaks_later = {0, 3};
  plan.clients = 3;
  plan.actions = {{.id = 0, .kind = ActionKind::process_stop, .at = 12s, .lasting = 100ms, .member = 1},
                  {.id = 1, .kind = ActionKind::process_stop, .at = 14s, .lasting = 100ms, .member = 2}};
  plan.operations.push_back({1, 0, 7s, "member voter"});
  plan.operations.push_back({2, 0, 26s, "save 0"});
  Counts counts = passing_run(plan).counts;
  CHECK_EQ(counts["upgrades"], 1);
  CHECK_EQ(counts[probe_count("Later succeeds")], 1);
  CHECK_EQ(counts["member_voter_done"], 1);
  CHECK_EQ(counts["backups"], 1);
  CHECK_EQ(counts["backups_restored"], 1);
}

TEST_CASE("a cluster keeps its version while a member runs the old build") {
  Counts counts = passing_run(mixed_versions()).counts;
  CHECK_EQ(counts["upgrades"], 0);
  CHECK_EQ(counts[probe_count("Write succeeds")], 1);
  CHECK_EQ(counts[probe_count("Later succeeds")], 0);
}

// A sweep omits the actions that follow its fault, and shrinking omits any.
TEST_CASE("the operator finishes the upgrade of a cluster below the floor, although the plan ends only one member") {
  Plan plan = mixed_versions();
  plan.scenario = "life";
  plan.speaks_later.clear();
  plan.sizes = {{std::string(kOldLevelSize), 21}, {std::string(kOldClusterSize), 1}, {std::string(kUpgradeAtSize), 5000}};
  plan.actions = {{.id = 0, .kind = ActionKind::process_kill, .at = 5s, .lasting = 1s, .member = 0}};
  CHECK_EQ(passing_run(plan).counts[probe_count("Later succeeds")], 1);
}

TEST_CASE("an action may have the name of another kind of client's line") {
  const std::vector<std::string> names = {"collect", "member", "metrics",    "page",    "room", "round",
                                          "save",    "traced", "unfinished", "version", "go!"};
  lockstep::Simulation<Script> simulation([] { return std::make_unique<Script>(1); });
  Plan plan;
  plan.scenario = "single";
  plan.members = 1;
  plan.clients = 2;
  plan.faults_until = 5s;
  plan.duration = 60s;
  for (const std::string& name : names) {
    simulation.sometimes(name);
    simulation.action(name, 1, [name](lockstep::TestClient& client) {
      if (client.call<script::Text>("Write", text("put a 1"))) client.reached(name);
    });
    plan.operations.push_back({0, static_cast<std::uint32_t>(plan.operations.size()), 3s, name + " 2000ms #1"});
  }
  plan.operations.push_back({1, 0, 4s, "save 0"});
  base::Result<Outcome> outcome = sim::run(*make_scenarios(*Workload::make(simulation.workload())).front(), plan);
  REQUIRE_MESSAGE(outcome.has_value(), outcome.error().detail);
  CHECK_MESSAGE(outcome->verdict.kind == VerdictKind::pass, outcome->verdict.message);
  for (const std::string& name : names) CHECK_MESSAGE(outcome->counts[probe_count(name)] == 1, name);
  CHECK_EQ(outcome->counts["backups"], 1);

  simulation.action("!kill", 1, [](lockstep::TestClient& /*client*/) {});
  CHECK(Workload::make(simulation.workload()).error().detail.ends_with("must not begin with `!` or `$`"));
}

TEST_CASE("a seed of `mixed` has the plan of the scenario that it names, and members accept it") {
  const std::vector<std::unique_ptr<Scenario>> scenarios = make_scenarios(script_workload());
  std::vector<int> drawn(scenarios.size());
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    const Plan plan = scenarios.front()->draw_plan(seed);
    const auto named = std::find_if(scenarios.begin() + 1, scenarios.end(), [&](const auto& one) { return one->name() == plan.scenario; });
    REQUIRE(named != scenarios.end());
    ++drawn[static_cast<std::size_t>(named - scenarios.begin())];
    CHECK_EQ((*named)->draw_plan(seed).sizes, plan.sizes);
    CHECK_GE(plan.duration - plan.faults_until, 50s);
    CHECK_EQ(contradiction(plan), "");
    Findings findings;
    CHECK((*named)->make_tenant(plan, findings).has_value());
  }
  for (std::size_t index = 1; index < scenarios.size(); ++index) {
    CAPTURE(index);
    const std::string_view name = scenarios[index]->name();
    CHECK_EQ(drawn[index] == 0,
             name == "repair" || name == "renewal" || name == "sparse" || name == "crashes" || name == "archive" || name == "life" ||
                 name == "lineage" || name == "divergence" || name == "limits");  // only by name
  }
}

TEST_CASE("a cluster counts a crashing write and a crashing timer by itself") {
  Plan plan = mixed_versions();
  plan.speaks_later.clear();
  plan.clients = 2;
  plan.faults_until = 40s;
  plan.duration = 90s;
  plan.operations = {{1, 0, 3s, "crash entry"},
                     {0, 0, 4s, R"(Write 2000ms text: "put a 1")"},
                     {1, 1, 19s, "crash timer"},
                     {0, 1, 20s, R"(Write 2000ms text: "timer b 100")"}};
  Counts counts = passing_run(plan).counts;
  CHECK_GE(counts["handler_crashes_in_write"], 1);
  CHECK_GE(counts["handler_crashes_in_timer"], 1);
  CHECK_GE(counts["crashes_of_commands_counted"], 2);
}

TEST_CASE("a leader that computes differently from the reference is named with the table and the row") {
  lockstep::Simulation<Script> simulation([] {
    auto script = std::make_unique<Script>();
    script->custom = [](Script& self, lockstep::Write& at) {
      self.rows.put("role", at.effects->is_reported ? "leader" : "follower");
      return std::string();
    };
    return script;
  });
  simulation.action("none", 1, [](lockstep::TestClient& /*client*/) {});
  Plan plan = mixed_versions();
  plan.speaks_later.clear();
  plan.operations = {{0, 0, 4s, R"(Write 2000ms text: "custom")"}};
  const Verdict verdict = sim::run(*make_scenarios(*Workload::make(simulation.workload())).front(), plan).value().verdict;
  for (const std::string_view part : {"leaves other rows than the log gives", "rows[\"role\"]", "\"leader\""}) {
    CHECK_MESSAGE(verdict.message.find(part) != std::string::npos, verdict.message);
  }
}

TEST_CASE("two releases may differ within one version, but only in a handler that is named as fixed") {
  struct Fixed : Script {
    explicit Fixed(const std::string& value = "right") {
      custom = [value](Script& self, lockstep::Write& /*at*/) {
        self.rows.put("row", value);
        return value;
      };
    }
  };
  struct Unfixed : Fixed {
    Unfixed() : Fixed("wrong") {}
  };
  const auto run_with = [](const std::string& handler, std::uint64_t seed) {
    lockstep::Simulation<Fixed> simulation;
    simulation.action("custom", 1,
                      [](lockstep::TestClient& client) { static_cast<void>(client.call<script::Text>("Write", text("custom"))); });
    simulation.upgrade_from<Unfixed>();
    simulation.fixed(handler);
    const std::vector<std::unique_ptr<Scenario>> scenarios = make_scenarios(Workload::make(simulation.workload()).value());
    const auto cluster = std::ranges::find(scenarios, "cluster", &Scenario::name);
    return sim::run(**cluster, (*cluster)->draw_plan(seed)).value();
  };
  std::uint64_t unfixed_count = 0;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Outcome outcome = run_with("Write", seed);
    CHECK_MESSAGE(outcome.verdict.kind == VerdictKind::pass, outcome.verdict.message);
    unfixed_count += outcome.counts["steps_without_fix"];
  }
  CHECK_GT(unfixed_count, 0);
  CHECK(run_with("timers", 1).verdict.message.contains("a handler differs from the previous release"));
}

TEST_CASE("a release may add an authenticator, and that may limit the rate of calls") {
  lockstep::detail::Workload given = script_workload();
  given.make_previous = [] { return std::make_unique<Script>(1); };
  given.make_service = [count = std::make_shared<int>()] {
    auto service = std::make_unique<Script>(2);
    lockstep::detail::definition_of(*service).authenticator = lockstep::Authenticator([count](const lockstep::Metadata& /*metadata*/) {
      using Caller = lockstep::Result<std::string>;
      return ++*count % 3 == 0 ? Caller(lockstep::Error{lockstep::Code::resource_exhausted, "slow down"}) : Caller("ann");
    });
    return service;
  };
  Plan plan = mixed_versions();
  plan.operations.clear();
  for (std::uint32_t i = 0; i < 12; ++i) plan.operations.push_back({0, i, 2s + 2s * i, "put 2000ms @m2 #" + std::to_string(i)});
  const Workload workload = Workload::make(given).value();
  const Outcome outcome = run(*make_scenarios(workload).front(), plan, {}, nullptr).value();
  CHECK_MESSAGE(!outcome.verdict.is_failure(), outcome.verdict.message);
  CHECK(outcome.counts.at("writes_executed") > 0);
}

}  // namespace sim::service
