// Handlers that crash.
#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <memory_resource>
#include <string>
#include <vector>

#include "core/node/level_list.h"
#include "core/service/state/crash_tables.h"
#include "core/service/testing/test_crashing_cluster.h"

namespace service::testing {
namespace {

void expect_rows(CrashingCluster& cluster, const std::string& rows) {
  cluster.wait_until_ready();
  for (std::size_t member = 0; member < cluster.members.size(); ++member) CHECK(cluster.read(member) == rows);
}

void remove_bug(CrashingCluster& cluster) {
  cluster.has_bug = [](std::size_t, const RunningHandler&) { return false; };
}

lockstep::FailedWorkRequest first_failed_work(CrashingCluster& cluster) {
  lockstep::FailedWorkRequest request;
  request.set_id(cluster.list(0).failed().at(0).id());
  return request;
}

}  // namespace

TEST_CASE("a request that crashes the leader is refused from then on, and kills no member twice") {
  for (const std::size_t size : {1U, 3U, 5U}) {
    CAPTURE(size);
    CrashingCluster cluster(size);
    cluster.start();
    const std::string session = cluster.open_session(0);
    CHECK(cluster.write(0, "put a 1").empty());
    const auto first = cluster.begin_later((cluster.leader() + 1) % size, "put b 2", in_session(session, 1));
    cluster.wait_for_crashes(1);
    for (const auto& member : cluster.members) member->crash(io::sim::CrashKind::power_loss);
    cluster.start();

    CHECK(cluster.outcome(*cluster.begin_later(size - 1, "put b 2")) == rpc::to_text(request_crashed()));
    expect_rows(cluster, "a=1 ");
    CHECK(std::ranges::max(cluster.crash_counts) == 1);
    CHECK(cluster.list(0).handlers(0).crashes() == 1);
    remove_bug(cluster);
    CHECK(cluster.outcome(*cluster.begin_later(0, "put b 3")).empty());
  }
}

TEST_CASE("a crash record stays on the disk until it is counted") {
  CrashingCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  const auto call = cluster.begin_later(leader, "put b 2");
  cluster.wait_until([&] { return cluster.crash_count() == 1; });
  for (const std::size_t other : {(leader + 1) % 3, (leader + 2) % 3}) cluster[other].crash();
  for (int restart = 0; restart < 2; ++restart) {
    cluster.sim.run_for(5s);
    cluster.deploy(leader, "");
  }
  cluster.sim.run_for(5s);
  CHECK(read_crash_records(cluster[leader].machine.world().disk).value().size() == 1);

  cluster.start();
  CHECK(cluster.outcome(*cluster.begin_later(0, "put b 2")) == rpc::to_text(request_crashed()));
  CHECK(read_crash_records(cluster[leader].machine.world().disk).value().empty());
}

// A member that has lost its WAL moves its store away, and keeps the records.
TEST_CASE("the record of a damaged row says nothing about an empty store") {
  CrashingCluster cluster(1);
  io::Disk& disk = cluster[0].machine.world().disk;
  for (const std::uint64_t generation : {0U, 1U}) {
    const CrashRecord record{{}, generation, static_cast<std::uint64_t>(HandlerRole::lost_row), CrashRecord::kNoPromise, 0, 0};
    REQUIRE(write_crash_record(disk, record).has_value());
  }
  cluster.start();
  CHECK(cluster.write(0, "put a 1").empty());
  CHECK(read_crash_records(disk).value().empty());
}

TEST_CASE("of the timers of one tick, only the one that crashes is parked, and a retry of it ends one leader") {
  CrashingCluster cluster(3);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.key == "b"; };
  cluster.start();
  CHECK(cluster.write(0, "timer warm 10").empty());  // until a timer has fired, a tick has only one
  CHECK(cluster.write(0, "timer a 900 timer b 900 timer c 900").empty());
  cluster.wait_for_crashes(1);
  expect_rows(cluster, "a=! c=! warm=! ");
  CHECK(cluster.list(0).failed(0).key() == "\"b\"");
  CHECK(cluster.list(0).failed(0).cause() == "crash");

  const int before = cluster.crash_count();
  CHECK_FALSE(cluster.decide(cluster.leader(), "RetryWork", first_failed_work(cluster)));
  cluster.wait_for_crashes(before + 1);
  CHECK(cluster.crash_count() == before + 1);
  remove_bug(cluster);
  CHECK(cluster.decide(0, "RetryWork", first_failed_work(cluster)));
  expect_rows(cluster, "a=! b=! c=! warm=! ");
}

TEST_CASE("two requests that crash disable their method, and a new build on all members enables it") {
  CrashingCluster cluster(3);
  cluster.start();
  for (int count = 1; count <= 2; ++count) {
    const auto call = cluster.begin_later(cluster.leader(), "put b " + std::to_string(count));
    cluster.wait_for_crashes(count);
  }
  CHECK(cluster.has_metric(1, "lockstep_service_disabled_method{method=\"Later\"} 1"));
  remove_bug(cluster);
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK(cluster.outcome(*cluster.begin_later(member, "put b 3")) == rpc::to_text(handler_disabled()));
    cluster.deploy(member, "fixed");
    cluster.sim.run_for(10s);
  }
  CHECK(cluster.outcome(*cluster.begin_later(0, "put b 2")).empty());
  CHECK(cluster.crash_count() == 2);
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
  expect_rows(cluster, "");
}

TEST_CASE("a write that crashes in its trial is refused everywhere after that one crash") {
  CrashingCluster cluster(3);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.name == "Later"; };
  cluster.start();
  const auto call = cluster.begin_later(0, "put b 2");
  cluster.wait_for_crashes(1);
  CHECK(cluster.outcome(*cluster.begin_later(2, "put b 2")) == rpc::to_text(request_crashed()));
  CHECK(cluster.crash_counts == std::vector{1, 0, 0});
  expect_rows(cluster, "");
}

TEST_CASE("the timers of a disabled handler are kept") {
  CrashingCluster cluster(1);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.kind == "timer"; };
  cluster.start();
  CHECK(cluster.write(0, "timer a 900 timer b 900 timer c 900 timer d 900").empty());
  cluster.wait_for_crashes(2);
  CHECK(cluster.crash_count() == 2);
  expect_rows(cluster, "");
  remove_bug(cluster);
  cluster.deploy(0, "fixed");
  cluster.sim.run_for(20s);
  expect_rows(cluster, "c=! d=! ");
  CHECK(cluster.list(0).failed_size() == 2);
}

TEST_CASE("a build whose handler would crash applies that handler's outcomes, also in a replay") {
  CrashingCluster cluster(3);
  cluster.start();
  const std::size_t leader = cluster.leader();
  cluster.has_bug = [leader](std::size_t member, const RunningHandler& handler) { return member != leader && is_later_in_log(handler); };
  CHECK(cluster.outcome(*cluster.begin_later(leader, "put b 2")).empty());
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return is_later_in_log(handler); };
  for (std::size_t member = 0; member < 3; ++member) cluster.deploy(member, "new");
  expect_rows(cluster, "b=2 ");
  CHECK(cluster.crash_count() == 0);
}

TEST_CASE("below feature level 23 a crash leaves no record, and a fixed build runs the entry") {
  CrashingCluster cluster(1);
  cluster[0].run_at(node::Level::release_0_6);
  cluster.start();
  const auto call = cluster.begin_later(0, "put b 2");
  cluster.wait_until([&] { return cluster.crash_count() == 3; });
  remove_bug(cluster);
  expect_rows(cluster, "b=2 ");
  CHECK(cluster.list(0).handlers().empty());
}

TEST_CASE("a member refuses to run with the promise of release 0.6.0 not to run an entry") {
  CrashingCluster cluster(1);
  cluster.start();
  CHECK(cluster.write(0, "put a 1").empty());
  const auto restart_with_record = [&cluster](std::uint64_t entry) {
    cluster.sim.run_for(10s);
    const CrashRecord record{base::LogIndex(entry), 7, 0, base::LogIndex(entry), 1, 2};
    REQUIRE(write_crash_record(cluster[0].machine.world().disk, record).has_value());
    cluster.sim.run_for(1s);
    cluster.deploy(0, "new");
    cluster.sim.run_for(10s);
  };
  restart_with_record(2);
  expect_rows(cluster, "a=1 ");

  restart_with_record(1000);
  REQUIRE(cluster[0].failure.has_value());
  CHECK(cluster[0].failure.value_or(base::Error()).detail.contains("has crashed in log entry 1000"));
  CHECK(read_crash_records(cluster[0].machine.world().disk).value().size() == 1);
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
    const CrashedHandler handler{"Get", {{11, first}, {12, one.second}}};
    CHECK(handler.is_disabled(Role::method) == one.disables);
    CHECK(handler.refuses(1) == one.refuses);
    CHECK_FALSE(handler.is_disabled(Role::uncalled));
  }
}

TEST_CASE("a new crash erases those that have expired without an effect" * doctest::test_suite("slow")) {
  CrashingCluster cluster(1);
  cluster.has_bug = [](std::size_t, const RunningHandler& handler) { return handler.kind == "timer"; };
  cluster.start();
  for (int count = 1; count <= 2; ++count) {
    CHECK(cluster.write(0, "timer t" + std::to_string(count) + " 900").empty());
    cluster.wait_for_crashes(count);
    CHECK(cluster.list(0).handlers(0).crashes() == 1);
    if (count == 1) cluster.sim.run_for(kCrashLifetime + 1min);
  }
}

TEST_CASE("a write that lacks memory fails, and changes nothing") {
  ScriptCluster cluster(1);
  cluster.set_custom([](Script& /*script*/, lockstep::Write& /*at*/) {
    return std::string(std::pmr::string(100, 'x', std::pmr::null_memory_resource()));
  });
  cluster.start();
  CHECK(cluster.write(0, "put a 1 custom").starts_with("RESOURCE_EXHAUSTED: the handler could not allocate"));
  CHECK(cluster.read(0).empty());
}

}  // namespace service::testing
