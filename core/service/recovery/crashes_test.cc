#include "core/service/recovery/recovery.h"

#include <doctest/doctest.h>
#include <memory>
#include <memory_resource>
#include <string>
#include <vector>

#include "core/api/cluster.pb.h"
#include "core/node/level_list.h"
#include "core/service/testing/test_crashing_cluster.h"

namespace service::testing {
namespace {

bool mentions(const std::string& words, std::string_view part) { return words.find(part) != std::string::npos; }

void expect_blocked(CrashingCluster& cluster, std::size_t member, std::string_view reason) {
  cluster.sim.run_for(20s);
  const lockstep::ListCrashesResponse list = cluster.list(member);
  CHECK(list.blocked().handler() == "Later");
  CHECK_MESSAGE(mentions(list.blocked().waits_for(), reason), list.blocked().waits_for());
  CHECK(list.skipped().empty());
  CHECK(cluster.has_metric(member, "lockstep_service_blocked_entry " + std::to_string(list.blocked().entry())));
  CHECK(mentions(cluster.read(member), "this member is recovering from a crashed handler"));
}

void expect_rows(CrashingCluster& cluster, const std::string& rows, int skipped_count) {
  cluster.wait_until_ready();
  for (std::size_t member = 0; member < cluster.members.size(); ++member) {
    CHECK(cluster.read(member) == rows);
    CHECK(cluster.list(member).skipped_size() == skipped_count);
  }
}

void keep_few_entries(node::Tuning& tuning) {
  tuning.kept_entries_max = 16;
  tuning.catch_up_entries = 2;
  tuning.truncate_step_entries = 1;
}

void remove_bug(CrashingCluster& cluster) {
  cluster.has_bug = [](std::size_t, const RunningHandler&) { return false; };
}

}  // namespace

TEST_CASE("a request that crashes every member fails with INTERNAL, also when it is repeated in its session") {
  for (const std::size_t size : {1U, 3U}) {
    CrashingCluster cluster(size);
    cluster.start();
    const std::string session = cluster.open_session(0);
    CHECK(cluster.write(0, "put a 1").empty());
    const auto first = cluster.begin_later(0, "put b 2", in_session(session, 1));
    cluster.wait_for_crashes(std::vector(size, 1));
    expect_rows(cluster, "a=1 ", 1);
    CHECK(cluster.outcome(*cluster.begin_later(size - 1, "put b 2", in_session(session, 1))) == rpc::to_text(handler_crashed()));
    // A restart finds the decision again, without the record.
    for (const auto& member : cluster.members) member->crash(io::sim::CrashKind::power_loss);
    cluster.start();
    expect_rows(cluster, "a=1 ", 1);
    CHECK(cluster.crash_counts == std::vector(size, 1));
  }
}

TEST_CASE("of the timers of one tick, only those that crash are dropped") {
  CrashingCluster cluster(3);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.key == "b"; };
  cluster.start();
  CHECK(cluster.write(0, "timer warm 10").empty());  // until a timer has fired, a tick has only one
  CHECK(cluster.write(0, "timer a 900 timer b 900 timer c 900").empty());
  cluster.wait_for_crashes({1, 1, 1});
  cluster.sim.run_for(10s);
  expect_rows(cluster, "a=! c=! warm=! ", 1);
  CHECK(cluster.list(0).skipped(0).key() == "\"b\"");
}

TEST_CASE("many requests that are already in the log cost two crashes, and a new build enables the method") {
  CrashingCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  std::vector<std::unique_ptr<TestCall>> calls;
  calls.reserve(20);
  for (int i = 0; i < 20; ++i) calls.push_back(cluster.begin_later(leader, "put b " + std::to_string(i)));
  cluster.wait_for_crashes({2, 2, 2});
  expect_rows(cluster, "", 2);
  CHECK(cluster.outcome(*cluster.begin_later(0, "put b 2")) == rpc::to_text(handler_disabled()));
  CHECK(cluster.has_metric(1, "lockstep_service_disabled_method{method=\"Later\"} 1"));
  remove_bug(cluster);
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK(cluster.outcome(*cluster.begin_later(member, "put b 2")) == rpc::to_text(handler_disabled()));
    cluster.deploy(member, "fixed");
    cluster.sim.run_for(10s);
  }
  CHECK(cluster.outcome(*cluster.begin_later(0, "put b 2")).empty());
  CHECK(cluster.crash_counts == std::vector{2, 2, 2});
}

TEST_CASE("a read that kills members in turn is refused everywhere, and a second one disables its method until the operator enables it") {
  CrashingCluster cluster(3);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) {
    return handler.name == "Read" && !handler.request.ends_with("harmless");
  };
  cluster.start();
  for (std::size_t member = 0; member < 2; ++member) {
    static_cast<void>(cluster.read(member));
    cluster.wait_until_ready();
  }
  CHECK(cluster.read(2) == rpc::to_text(request_refused()));
  CHECK(cluster.crash_counts == std::vector{1, 1, 0});
  CHECK(cluster.read(2, "harmless").empty());
  CHECK(cluster.has_metric(2, "lockstep_service_refused_requests{method=\"Read\"} 1"));

  static_cast<void>(cluster.read(2, "another"));
  cluster.wait_until_ready();
  CHECK(cluster.read(0, "harmless") == rpc::to_text(handler_disabled()));
  remove_bug(cluster);
  lockstep::EnableHandlerRequest request;
  request.set_name("Read");
  CHECK(static_cast<bool>(cluster.call<lockstep::CrashesResponse>(2, "/lockstep.Crashes/Enable", request)));
  expect_rows(cluster, "", 0);
}

TEST_CASE("a write that crashes in its trial is refused before it reaches the log") {
  CrashingCluster cluster(3);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.name == "Later"; };
  cluster.start();
  for (std::size_t member = 0; member < 2; ++member) {
    static_cast<void>(cluster.outcome(*cluster.begin_later(member, "put b 2")));
    cluster.wait_until_ready();
  }
  CHECK(cluster.outcome(*cluster.begin_later(2, "put b 2")) == rpc::to_text(request_refused()));
  CHECK(cluster.crash_counts == std::vector{1, 1, 0});
  expect_rows(cluster, "", 0);
}

TEST_CASE("the timers of a disabled handler are kept") {
  CrashingCluster cluster(1);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.kind == "timer"; };
  cluster.start();
  CHECK(cluster.write(0, "timer a 900 timer b 900 timer c 900 timer d 900").empty());
  cluster.wait_for_crashes({2});
  cluster.sim.run_for(60s);
  expect_rows(cluster, "", 2);
  remove_bug(cluster);
  cluster.deploy(0, "fixed");
  cluster.sim.run_for(20s);
  expect_rows(cluster, "c=! d=! ", 2);
}

TEST_CASE("a member that crashes alone takes a snapshot, and nothing is skipped") {
  for (const bool is_leader : {false, true}) {
    CrashingCluster cluster(3);
    cluster.start();
    const std::size_t victim = (cluster.leader() + (is_leader ? 0 : 1)) % 3;
    cluster.has_bug = [victim](std::size_t member, const RunningHandler& handler) { return member == victim && is_later_in_log(handler); };
    const auto call = cluster.begin_later(victim, "put b 2");
    cluster.wait_until([&] { return cluster.crash_counts[victim] == 1; });
    expect_rows(cluster, "b=2 ", 0);
    CHECK(cluster[victim].has_logged("applied snapshot"));
    CHECK(cluster.crash_counts[victim] == 1);
  }
}

TEST_CASE("with a member down the operator decides, and that member later skips the entry without running it") {
  CrashingCluster cluster(3);
  for (const auto& member : cluster.members) member->options.tuning.append_bytes_max = 1;  // one entry in each message
  cluster.start();
  cluster[2].crash();
  const auto call = cluster.begin_later(cluster.leader(), "put b 2");
  cluster.wait_for_crashes({1, 1, 0});
  expect_blocked(cluster, 0, "does not respond");
  CHECK(cluster.decide(0, "Skip").empty());
  cluster.wait_until_ready();
  cluster.start();
  expect_rows(cluster, "", 1);
  CHECK(cluster.list(2).skipped(0).by_operator());
  CHECK(cluster.crash_counts == std::vector{1, 1, 0});
}

TEST_CASE("the member that was down completes the proof") {
  CrashingCluster cluster(3);
  cluster.start();
  cluster[2].crash();
  const auto call = cluster.begin_later(cluster.leader(), "put b 2");
  cluster.wait_for_crashes({1, 1, 0});
  cluster[2].start();
  expect_rows(cluster, "", 1);
  CHECK_FALSE(cluster.list(0).skipped(0).by_operator());
}

TEST_CASE("a build that crashes while it replays an acknowledged write skips nothing, and the previous build applies the write") {
  for (const std::size_t size : {1U, 3U}) {
    CrashingCluster cluster(size);
    const auto bug = cluster.has_bug;
    remove_bug(cluster);
    cluster.start();
    CHECK(cluster.outcome(*cluster.begin_later(0, "put b 2")).empty());
    cluster.has_bug = bug;
    for (std::size_t member = 0; member < size; ++member) cluster.deploy(member, "new");
    cluster.wait_for_crashes(std::vector(size, 1));
    expect_blocked(cluster, 0, "may have applied the entry");
    remove_bug(cluster);
    for (std::size_t member = 0; member < size; ++member) cluster.deploy(member, "");
    expect_rows(cluster, "b=2 ", 0);
  }
}

TEST_CASE("the flag turns the automatic decision off, and the operator may retry instead") {
  CrashingCluster cluster(3);
  cluster[1].options.skips_crashed_entries = false;
  cluster.start();
  const auto call = cluster.begin_later(0, "put b 2");
  cluster.wait_for_crashes({1, 1, 1});
  expect_blocked(cluster, 0, "--skip-crashed-entries=false");
  CHECK(cluster.decide(2, "Retry").empty());
  cluster.wait_for_crashes({1, 1, 2});
  remove_bug(cluster);
  CHECK(cluster.decide(2, "Retry").empty());
  expect_rows(cluster, "b=2 ", 0);
}

TEST_CASE("a member that has applied an entry which the operator skips in its absence gives up its store") {
  CrashingCluster cluster(3);
  cluster.start();
  const std::size_t lucky = cluster.leader();
  const std::size_t other = (lucky + 1) % 3;
  cluster.has_bug = [lucky](std::size_t member, const RunningHandler& handler) { return member != lucky && is_later_in_log(handler); };
  cluster[lucky].options.tuning.snapshots_max = 0;
  cluster[lucky].crash();
  cluster.start();
  CHECK(cluster.outcome(*cluster.begin_later(lucky, "put b 2")).empty());
  cluster.sim.run_for(5s);
  CHECK(mentions(cluster.decide(other, "Skip"), "has applied the entry, so nothing is skipped"));
  cluster[lucky].stop();
  cluster.wait_until([&] { return cluster[lucky].is_stopped; });
  cluster[lucky].crash();
  expect_blocked(cluster, other, "does not respond");
  CHECK(cluster.decide(other, "Skip").empty());
  cluster.wait_until_ready();
  CHECK(cluster.read(other).empty());
  cluster[lucky].start();
  cluster.wait_until([&] { return cluster[lucky].failure.has_value(); });
  CHECK(cluster[lucky].failure->code == base::Code::damaged);
  CHECK(mentions(cluster[lucky].failure->detail, "which the cluster has skipped since"));
}

TEST_CASE("a member with a new build gets a snapshot if its log has no room for the entries before its retry") {
  CrashingCluster cluster(3);
  for (const auto& member : cluster.members) member->options.tuning.append_bytes_max = 1;  // one entry in each message
  cluster.start();
  const std::size_t leader = cluster.leader();
  const std::size_t victim = (leader + 1) % 3;
  keep_few_entries(cluster[victim].options.tuning);
  cluster.has_bug = [victim](std::size_t member, const RunningHandler& handler) { return member == victim && is_later_in_log(handler); };
  const auto call = cluster.begin_later(leader, "put b 2");
  cluster.wait_until([&] { return cluster.crash_counts[victim] == 1; });
  cluster.sim.run_for(1ms);
  cluster[victim].crash();
  for (int i = 0; i < 100; ++i) CHECK(cluster.write(leader, "put a 1").empty());
  remove_bug(cluster);
  cluster[victim].options.config.build = "fixed";
  cluster[victim].start();
  expect_rows(cluster, "a=1 b=2 ", 0);
  CHECK(cluster[victim].has_logged("applied snapshot"));
}

TEST_CASE("a skip reaches members whose logs are full after many elections" * doctest::test_suite("slow")) {
  CrashingCluster cluster(3);
  for (const auto& member : cluster.members) {
    member->options.skips_crashed_entries = false;
    keep_few_entries(member->options.tuning);
  }
  cluster.start();
  const auto call = cluster.begin_later(0, "put b 2");
  cluster.wait_for_crashes({1, 1, 1});
  for (int election = 0; election < 40; ++election) {
    for (std::size_t member = 0; member < 3; ++member) cluster.deploy(member, "");
    cluster.sim.run_for(5s);
  }
  CHECK(cluster.decide(0, "Skip").empty());
  expect_rows(cluster, "", 1);
}

TEST_CASE("an entry of release 0.3.0 is not skipped, and a fixed build runs it before the feature level rises") {
  CrashingCluster cluster(3);
  for (const auto& member : cluster.members) member->run_at(node::Level::release_0_3);
  cluster.start();
  for (const auto& member : cluster.members) member->run_at(node::kNewestLevel);
  const auto call = cluster.begin_later(0, "put b 2");
  cluster.wait_for_crashes({1, 1, 1});
  expect_blocked(cluster, 0, "rules of release 0.3.0");
  CHECK(mentions(cluster.decide(0, "Skip"), "rules of release 0.3.0"));
  remove_bug(cluster);
  for (std::size_t member = 0; member < 3; ++member) cluster.deploy(member, "fixed");
  expect_rows(cluster, "b=2 ", 0);
}

TEST_CASE("a new cluster whose hook crashes serves only administrators, until another build has run that hook") {
  struct WithHook : Script {
    WithHook() { on_version(1, &WithHook::begin); }
    void begin(lockstep::Write& /*at*/) { rows.put("root", "1"); }
  };
  CrashingCluster cluster(3);
  for (const auto& member : cluster.members) member->make_service = [] { return std::make_unique<WithHook>(); };
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.kind == "version"; };
  for (const auto& member : cluster.members) member->start();
  cluster.sim.run_for(20s);
  CHECK_FALSE(cluster[0].is_ready);
  CHECK(cluster.list(0).failed(0).handler() == "on_version(1)");

  cluster.has_bug = [](std::size_t, const RunningHandler&) { return false; };
  for (std::size_t member = 0; member < 3; ++member) cluster.deploy(member, "fixed");
  cluster.wait_until_ready();
  CHECK(cluster.read(0).starts_with("root"));
}

TEST_CASE("crashes add up only within an hour, and only for one handler") {
  using Role = HandlerRole;
  struct Case {
    std::string_view name;
    Crash second;
    bool disables;
    bool refuses;
  };
  const Crash first{Role::method, 1, {}};
  for (const Case& one :
       {Case{"the same request", {Role::method, 1, first.at + 1h}, false, true},
        Case{"another request", {Role::method, 3, first.at + 1h}, true, false},
        Case{"later", {Role::method, 3, first.at + 61min}, false, false},
        Case{"a gauge of that name", {Role::gauge, 0, first.at}, false, false}, Case{"from before the feature level", {}, true, false}}) {
    CAPTURE(one.name);
    const CrashedHandler handler{"Get", {{1, first}, {2, one.second}}};
    CHECK(handler.is_disabled(Role::method) == one.disables);
    CHECK(handler.refuses(1) == one.refuses);
    CHECK_FALSE(handler.is_disabled(Role::uncalled));
  }
}

TEST_CASE("a new crash erases those that have expired" * doctest::test_suite("slow")) {
  CrashingCluster cluster(1);
  cluster.start();
  for (int count = 1; count <= 2; ++count) {
    const auto call = cluster.begin_later(0, "put b " + std::to_string(count));
    cluster.wait_for_crashes({count});
    cluster.wait_until_ready();
    CHECK(cluster.list(0).handlers(0).crashes() == 1);
    if (count == 1) cluster.sim.run_for(kCrashLifetime + 1min);
  }
}

TEST_CASE("sound members that crash do not take the state of a diverged one, unless the operator trusts it") {
  CrashingCluster cluster(3);
  for (std::size_t member = 0; member < 3; ++member) {
    cluster[member].options.tuning.state_check_interval = 1h;
    cluster[member].make_service = [member] {
      auto service = std::make_unique<Script>(2);
      service->custom = [member](Script& script, lockstep::Write& /*at*/) {
        if (member < 2) script.rows.put("paid", "1");
        return "";
      };
      return service;
    };
  }
  cluster.has_bug = [](std::size_t member, const RunningHandler& handler) { return member < 2 && is_later_in_log(handler); };
  cluster.start();
  CHECK(cluster.write(0, "custom").empty());
  const auto call = cluster.begin_later(0, "put b 2");
  cluster.wait_for_crashes({1, 1, 0});
  expect_blocked(cluster, 0, "so it may have diverged");
  expect_blocked(cluster, 1, "so it may have diverged");

  SUBCASE("a fixed build keeps their state") {
    remove_bug(cluster);
    for (const std::size_t member : {0U, 1U}) cluster.deploy(member, "fixed");
    cluster.wait_until_ready();
    CHECK(cluster.read(0) == "b=2 paid=1 ");
  }
  SUBCASE("so does a skip without the diverged member") {
    cluster[2].crash();
    expect_blocked(cluster, 0, "does not respond");
    CHECK(cluster.decide(0, "Skip").empty());
    cluster.wait_until_ready();
    CHECK(cluster.read(0) == "paid=1 ");
  }
  SUBCASE("the operator trusts the other one") {
    lockstep::TrustMemberRequest request;
    request.set_entry(cluster.list(0).blocked().entry());
    request.set_member_id(cluster.list(0).blocked().unconfirmed_member());
    for (const std::size_t member : {0U, 1U})
      CHECK(static_cast<bool>(cluster.call<lockstep::CrashesResponse>(member, "/lockstep.Crashes/Trust", request)));
    expect_rows(cluster, "b=2 ", 0);
  }
}

TEST_CASE("a write that lacks memory in its trial fails, and does not reach the log") {
  ScriptCluster cluster(1);
  cluster.set_custom([](Script& /*script*/, lockstep::Write& /*at*/) {
    return std::string(std::pmr::string(100, 'x', std::pmr::null_memory_resource()));
  });
  cluster.start();
  CHECK(cluster.write(0, "put a 1 custom").starts_with("RESOURCE_EXHAUSTED: the handler could not allocate"));
  CHECK(cluster.read(0).empty());
}

}  // namespace service::testing
