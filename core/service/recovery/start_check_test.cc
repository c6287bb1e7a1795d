#include "core/service/recovery/start_check.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/node/level_list.h"
#include "core/service/testing/features_cluster.h"
#include "core/service/testing/test_backups.h"
#include "io/work_list.h"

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

  explicit CheckedCluster(node::Level level = node::Level::release_0_7) : FeaturesCluster(3) {
    for (const auto& member : members) {
      member->options.handler_watch = std::make_shared<NotingWatch>();
      member->run_at(level);
    }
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
  // The first member stays down until the others have truncated its next entry.
  void outrun_first_member() {
    for (const auto& member : members) {
      member->options.tuning.kept_entries_max = 16;
      member->options.tuning.catch_up_entries = 2;
      member->options.tuning.truncate_step_entries = 1;
      member->options.tuning.kept_on_disk_bytes_max = 1;
    }
    for (std::size_t member = 0; member < 3; ++member) kill_and_start(member);
    start();
    members[0]->crash();
    static_cast<void>(leader());
    put(1, row("a", "", "bob"));
    for (int i = 0; i < 50; ++i, sim.run_for(1s)) put(1, row("filler"));
  }
  void kill_and_start(std::size_t member) {
    members[member]->crash();
    members[member]->start();
  }
  // Empty if the member serves.
  std::string refusal(std::size_t member) {
    wait_until([&] { return members[member]->is_ready || members[member]->failure; });
    return members[member]->failure ? members[member]->failure->detail : "";
  }

  int build_count = 0;
};

// Its members run each write.
struct ClusterBeforeOutcomes : CheckedCluster {
  ClusterBeforeOutcomes() : CheckedCluster(node::Level::release_0_6) {}
};

void lose_puts(lockstep::detail::Definition& definition) {
  definition.version = 3;
  definition.methods.front().handler = [](auto&&... /*arguments*/) { return lockstep::detail::Outcome(); };
}

// The index "by_owner" then gives the rows of "bob" this key.
CheckedCluster::Change for_bob(const std::optional<std::string>& prefix) {
  return [prefix](lockstep::detail::Definition& definition) {
    auto& function = definition.indexes[0].prefix_of;
    function = [prefix, right = function](std::string_view value) { return value.contains("bob") ? prefix : right(value); };
  };
}

// The function of the index "by_owner" then calls `observe`.
CheckedCluster::Change observing_index(const std::function<void()>& observe) {
  return [observe](lockstep::detail::Definition& definition) {
    auto& function = definition.indexes[0].prefix_of;
    function = [observe, right = function](std::string_view value) {
      observe();
      return right(value);
    };
  };
}

}  // namespace

TEST_CASE_FIXTURE(CheckedCluster, "a build whose handler has changed keeps the acknowledged writes") {
  put(0, row("a", "kept"));
  deploy({0, 1, 2}, lose_puts);
  start();
  for (std::size_t member = 0; member < 3; ++member) CHECK_EQ(get(member, "a"), "kept");
}

TEST_CASE_FIXTURE(ClusterBeforeOutcomes, "a build that replays acknowledged writes differently stores nothing, and raises no version") {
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

TEST_CASE_FIXTURE(CheckedCluster, "an index function that differs for one row is refused") {
  REQUIRE_EQ(run(0, "Load", counted("k", 1000, "ann")), "");
  put(0, row("k5 odd", "large" + std::string(300'000, 'x'), "bob"));
  sim.run_for(1s);
  std::optional<std::string> prefix;
  std::string fault;
  SUBCASE("the row gets another key") { std::tie(prefix, fault) = std::pair("other", "it lacks the entry of the row"); }
  SUBCASE("the row gets no key") { fault = "it has a wrong entry for the row"; }
  const std::string expected = R"(the index "by_owner" does not match its function in this build: )" + fault + R"( rows["k5 odd"])";

  deploy({0}, for_bob(prefix));
  CHECK_EQ(refusal(0).substr(0, expected.size()), expected);
  kill_and_start(0);
  CHECK_EQ(refusal(0).substr(0, expected.size()), expected);
  deploy({0}, nullptr);
  CHECK_EQ(refusal(0), "");
}

TEST_CASE_FIXTURE(CheckedCluster, "a start with the override does not count as a pass") {
  put(0, row("a", "", "bob"));
  sim.run_for(5s);
  members[0]->options.skipped_checks.indexes = true;
  deploy({0}, for_bob("other"));
  REQUIRE_EQ(refusal(0), "");
  CHECK_EQ(metric(0, R"(lockstep_service_unfinished_work{kind="unchecked",name="index"})"), 1);

  members[0]->options.skipped_checks.indexes = false;
  kill_and_start(0);
  CHECK(refusal(0).starts_with("the index \"by_owner\" does not match"));
}

TEST_CASE_FIXTURE(CheckedCluster, "a build compares all rows in short turns, and only until it has passed") {
  constexpr std::uint32_t kRows = 3000;
  REQUIRE_EQ(run(0, "Load", counted("k", kRows, "ann")), "");
  sim.run_for(5s);
  std::uint32_t call_count = 0;
  deploy({0}, observing_index([&call_count] { ++call_count; }));
  wait_until([&] { return call_count > 0; });
  CHECK_LT(call_count, kRows);
  CHECK(members[0]->has_logged("comparing the indexes and copies"));

  kill_and_start(0);
  call_count = 0;
  base::Duration longest{};
  wait_until([&] {
    if (call_count > 0) longest = std::max(longest, members[0]->machine.host().last_turn().spent());
    return call_count >= kRows;
  });
  CHECK_LT(longest, io::kTurnMax);
  CHECK_FALSE(members[0]->is_ready);
  REQUIRE_EQ(refusal(0), "");
  CHECK_LT(call_count, kRows + 10);

  sim.run_for(5s);
  kill_and_start(0);
  call_count = 0;
  REQUIRE_EQ(refusal(0), "");
  CHECK_EQ(call_count, 0);
}

TEST_CASE_FIXTURE(CheckedCluster, "the cluster serves during a long comparison, even if that member is elected") {
  REQUIRE_EQ(run(0, "Load", counted("k", 3000, "ann")), "");
  sim.run_for(5s);
  etcdserverpb::MoveLeaderRequest move;
  move.set_targetid(status(0).header().member_id());
  deploy({0}, observing_index([this] { members[0]->machine.world().loop.budget().pay(io::Work::page_fetched, 10); }));
  sim.run_for(3s);
  REQUIRE(static_cast<bool>(call<etcdserverpb::MoveLeaderResponse>(leader(), "/etcdserverpb.Maintenance/MoveLeader", move)));

  put(leader(), row("meanwhile", "written"));
  CHECK_FALSE(members[0]->is_ready);
  CHECK_GT(metric(0, R"(lockstep_service_unfinished_work{kind="comparing",name=""})"), 0);
  REQUIRE_EQ(refusal(0), "");
  CHECK_EQ(get(0, "meanwhile"), "written");
}

TEST_CASE_FIXTURE(CheckedCluster, "a member that lags compares the rows of its snapshot") {
  outrun_first_member();
  deploy({0}, for_bob("other"));
  CHECK(refusal(0).starts_with("the index \"by_owner\" does not match"));
  CHECK(members[0]->has_logged("applied snapshot"));
}

TEST_CASE_FIXTURE(CheckedCluster, "a build that has passed with its own rows is not trusted with those of a snapshot") {
  deploy({0}, for_bob("other"));
  REQUIRE_EQ(refusal(0), "");
  outrun_first_member();
  members[0]->start();
  wait_until([&] { return members[0]->is_ready || members[0]->failure; });
  REQUIRE(members[0]->has_logged("applied snapshot"));
  kill_and_start(0);
  CHECK(refusal(0).starts_with("the index \"by_owner\" does not match"));
}

TEST_CASE("a restored member refuses an index function that does not match its backup") {
  FeaturesCluster cluster(1);
  cluster.start();
  cluster.put(0, row("a", "", "bob"));
  restore_member(cluster[0], save_backup(cluster, 0));
  cluster[0].make_service = [] {
    auto service = std::make_unique<Features>();
    for_bob("other")(lockstep::detail::definition_of(*service));
    return service;
  };
  cluster[0].start();
  cluster.wait_until([&] { return cluster[0].is_ready || cluster[0].failure; });
  CHECK(cluster[0].failure.value_or(base::Error()).detail.starts_with("the index \"by_owner\" does not match"));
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
