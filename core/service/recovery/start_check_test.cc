#include "core/service/recovery/start_check.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "core/service/testing/features_cluster.h"

namespace service::testing {

namespace {

struct NotingWatch final : HandlerWatch {
  void enter(const RunningHandler& /*handler*/) override {}
  void leave() override {}
  AppliedNote* applied_note() override { return &note; }
  AppliedNote note;
};

struct CheckedCluster : FeaturesCluster {
  using Change = std::function<void(lockstep::detail::Definition&)>;

  CheckedCluster() : FeaturesCluster(3) {
    for (const auto& member : members) member->options.handler_watch = std::make_shared<NotingWatch>();
    start();
  }

  // Kills these members, and starts another build on them.
  void deploy(const std::vector<std::size_t>& which, const Change& change) {
    ++build_count;
    for (const std::size_t number : which) {
      TestMember& member = *members[number];
      member.crash();
      member.options.config.build = std::to_string(build_count);
      member.make_service = [change] {
        auto service = std::make_unique<Features>();
        if (change) change(lockstep::detail::definition_of(*service));
        return service;
      };
      member.start();
    }
  }
  // Empty if the member serves.
  std::string refusal(std::size_t member) {
    wait_until([&] { return members[member]->is_ready || members[member]->failure; });
    return members[member]->failure ? members[member]->failure->detail : "";
  }

  int build_count = 0;
};

void lose_puts(lockstep::detail::Definition& definition) {
  definition.version = 3;
  definition.methods.front().handler = [](auto&&... /*arguments*/) { return lockstep::detail::Outcome(); };
}

}  // namespace

TEST_CASE_FIXTURE(CheckedCluster, "a build that replays acknowledged writes differently stores nothing, and raises no version") {
  sim.run_for(1s);
  for (const char* const key : {"a", "b", "c"}) put(0, row(key, "kept"));
  deploy({0, 1, 2}, lose_puts);
  sim.run_for(10s);
  const auto has_refused = [](const auto& member) {
    return member->failure && member->failure->detail.starts_with("this build gives another state");
  };
  CHECK(std::ranges::any_of(members, has_refused));
  CHECK(std::ranges::none_of(members, [](const auto& member) { return member->is_ready; }));

  SUBCASE("the previous behaviour returns") {
    deploy({0, 1, 2}, nullptr);
    start();
    for (std::size_t member = 0; member < 3; ++member) CHECK_EQ(get(member, "a") + get(member, "c"), "keptkept");
  }
  SUBCASE("the operator overrides the check") {
    for (const auto& member : members) member->options.skipped_checks.replay = true;
    deploy({0, 1, 2}, lose_puts);
    CHECK_EQ(refusal(0), "");
  }
}

TEST_CASE_FIXTURE(CheckedCluster, "a changed index function is refused, and after an override it is reported") {
  REQUIRE_EQ(run(0, "Load", counted("k", 1000, "ann")), "");
  sim.run_for(1s);
  const Change change = [](auto& definition) { definition.indexes[0].prefix_of = [](std::string_view /*value*/) { return std::nullopt; }; };
  deploy({0}, change);
  CHECK(refusal(0).starts_with("the index \"by_owner\" does not match its function in this build: it has a wrong entry for the row rows["));
  for (const bool skips : {true, false}) {
    members[0]->options.skipped_checks.indexes = skips;
    deploy({0}, change);
    CHECK_EQ(refusal(0), "");
  }
  CHECK_EQ(metric(0, R"(lockstep_service_unfinished_work{kind="wrong-index",name="by_owner"})"), 1);
}

TEST_CASE_FIXTURE(CheckedCluster, "an operator can replace a wrong stored schema") {
  const Change change = [](auto& definition) { definition.tables[0].key_shape = lockstep::detail::shape_of<bool>; };
  const auto generation = metric(0, "lockstep_service_schema_generation");
  deploy({0}, change);
  CHECK(refusal(0).starts_with("this build does not fit the stored schema"));
  for (const bool skips : {true, false}) {
    for (const auto& member : members) member->options.skipped_checks.schema = skips;
    deploy({0, 1, 2}, change);
    start();
    sim.run_for(3s);
    CHECK_EQ(metric(0, "lockstep_service_schema_generation"), generation + 1);
  }
}

TEST_CASE("a write that is added without a version waits until all members have it") {
  FeaturesCluster cluster(2, [] {
    auto service = std::make_unique<Features>();
    lockstep::detail::definition_of(*service).methods.pop_front();
    return service;
  });
  cluster.start();
  cluster.restart(0, [] { return std::make_unique<Features>(); });
  CHECK_NE(cluster.run(0, "Put", row("a")).find("not every member has it yet"), std::string::npos);
  cluster.restart(1, cluster[0].make_service);
  cluster.sim.run_for(3s);
  cluster.put(0, row("a"));
}

TEST_CASE("a torn note gives the previous entry") {
  AppliedNote note;
  CHECK_FALSE(note.read().has_value());
  note.write({.build = 1});
  note.write({.build = 2});
  CHECK_EQ(note.read().value().build, 2);
  *reinterpret_cast<char*>(&note) ^= 1;
  CHECK_EQ(note.read().value().build, 1);
}

}  // namespace service::testing
