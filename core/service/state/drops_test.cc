#include "core/service/state/drops.h"

#include <doctest/doctest.h>

#include <functional>
#include <memory>
#include <optional>

#include "core/node/level_list.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/state/edits.h"
#include "core/service/testing/features_cluster.h"

namespace service::testing {

namespace {

struct Retiring : Features {
  explicit Retiring(std::uint32_t version) : Features(version) { on_version(3, &Retiring::begin); }

  void begin(lockstep::Write& at) {
    for (int i = 0; i < 1000; ++i) old.put(i, i);
    alarms.set(1, at.now + 1000h);
    loops.start(1);
  }
  void ring(lockstep::Write& /*at*/, const int& /*key*/) {}
  // It runs until a client puts the row `stop` or `fail`.
  lockstep::Step loop(lockstep::Write& /*at*/, const int& /*key*/) {
    if (rows.contains("fail")) rows.put("fail", row("not UTF-8: \xff"));
    for (int i = 0; i < 2000; ++i) static_cast<void>(rows.contains("a slow step"));
    return rows.contains("stop") ? lockstep::Step::done : lockstep::Step::again;
  }

  lockstep::Table<int, int> old{this, "old"};
  lockstep::Timers<int> alarms{this, "alarms", &Retiring::ring};
  lockstep::Tasks<int> loops{this, "loops", &Retiring::loop};
};

struct RetiringCluster : FeaturesCluster {
  RetiringCluster() : FeaturesCluster(1, [] { return std::make_unique<Retiring>(3); }) { start(); }

  // Returns the cluster's version a while after the start of version 4.
  double deploy(const std::function<void(Retiring&)>& change) {
    restart(0, [change] {
      auto service = std::make_unique<Retiring>(4);
      change(*service);
      return service;
    });
    return settled_version();
  }
  double settled_version() {
    sim.run_for(2500ms);
    return metric(0, "lockstep_service_version");
  }
  double rows_of(const std::string& table) { return metric(0, "lockstep_service_table_rows{table=\"" + table + "\"}"); }
};

}  // namespace

TEST_CASE_FIXTURE(RetiringCluster, "a table is dropped only when no task may need it" * doctest::test_suite("slow")) {
  REQUIRE_EQ(deploy([](Retiring& service) { service.drop("old", lockstep::since(4)); }), 3);
  CHECK_EQ(metric(0, R"(lockstep_service_unfinished_work{kind="migrating",name="old"})"), 1);
  SUBCASE("the task ends") {
    put(0, row("stop"));
    CHECK_EQ(settled_version(), 4);
    CHECK_EQ(rows_of("old"), 0);
  }
  SUBCASE("the task fails, and the operator rolls back") {
    put(0, row("fail"));
    CHECK_EQ(settled_version(), 3);
    restart(0, [] { return std::make_unique<Retiring>(3); });
    CHECK_EQ(rows_of("old"), 1000);
  }
  SUBCASE("the same version discards the task") {
    const auto drop_both = [](Retiring& service) {
      service.drop("old", lockstep::since(4));
      service.drop("loops", lockstep::since(4)).discard_pending_work();
    };
    CHECK_EQ(deploy(drop_both), 3);
  }
  SUBCASE("the author says that the task is unrelated") {
    CHECK_EQ(deploy([](Retiring& service) { service.drop("old", lockstep::since(4)).despite_tasks("loops"); }), 4);
  }
}

TEST_CASE_FIXTURE(RetiringCluster, "pending timers are dropped only on request") {
  put(0, row("stop"));
  CHECK_EQ(deploy([](Retiring& service) { service.drop("alarms", lockstep::since(4)); }), 3);
  CHECK_EQ(deploy([](Retiring& service) { service.drop("alarms", lockstep::since(4)).discard_pending_work(); }), 4);
  CHECK_EQ(rows_of("alarms"), 0);
}

TEST_CASE_FIXTURE(RetiringCluster, "a dropped index is neither maintained nor readable") {
  put(0, row("stop", "", "ann"));
  REQUIRE_EQ(deploy([](Retiring& service) { service.drop("by_owner", lockstep::since(4)); }), 4);
  put(0, row("a", "", "ann"));
  CHECK_EQ(rows_of("by_owner"), 0);
  CHECK_NE(run(0, "Owned", row("", "", "ann")).find("\"by_owner\" is dropped since version 4"), std::string::npos);
  CHECK_EQ(metric(0, R"(lockstep_service_unfinished_work{kind="dropped-in-use",name="by_owner"})"), 1);
}

TEST_CASE("timers that have waited for an index fire after its drop" * doctest::test_suite("slow")) {
  // Each timer is a slow step, so that most of them are left when the next version drops the index.
  struct Waiting : Features {
    explicit Waiting(std::uint32_t version) : Features(version) {
      on_version(3, &Waiting::begin);
      if (version == 3) return;
      by_value.emplace(this, "by_value", rows, &Row::value, lockstep::since(4));
      drop("by_value", lockstep::since(5));
    }
    void begin(lockstep::Write& at) {
      for (int i = 0; i < 3000; ++i) due.set(i, at.now);
    }
    void ring(lockstep::Write& at, const int& /*key*/) {
      if (at.version == 4) static_cast<void>(by_value->contains(""));
      for (int i = 0; i < 2000; ++i) static_cast<void>(rows.contains("a slow step"));
    }
    lockstep::Timers<int> due{this, "due", &Waiting::ring};
    std::optional<lockstep::Index<std::string, Row, std::string>> by_value;
  };
  FeaturesCluster cluster(1, [] { return std::make_unique<Waiting>(3); });
  cluster.start();
  cluster.restart(0, [] { return std::make_unique<Waiting>(5); });
  const std::string timers = R"(lockstep_service_table_rows{table="due"})";
  while (cluster.metric(0, "lockstep_service_version") < 5) cluster.sim.run_for(100ms);
  REQUIRE(cluster.metric(0, timers) > 0);
  cluster.wait_while(0, timers);
}

TEST_CASE("work of a table that the build lacks is kept, and its retry is refused, also with a drop of that table") {
  struct Ringing : Features {
    Ringing() : Features(3) { on_version(3, &Ringing::begin); }
    void begin(lockstep::Write& at) { alarms.set(1, at.now + 10s); }
    void ring(lockstep::Write& /*at*/, const int& /*key*/) {}
    lockstep::Timers<int> alarms{this, "alarms", &Ringing::ring};
  };
  FeaturesCluster cluster(1, [] { return std::make_unique<Ringing>(); });
  cluster[0].run_at(node::Level::release_0_4);  // which stores no schema
  cluster.start();
  cluster.sim.run_for(3s);
  cluster[0].stop();
  cluster.wait_until([&] { return cluster[0].is_stopped; });
  cluster[0].run_at(node::kNewestLevel);
  cluster[0].options.config.build = "without the timers";
  cluster.restart(0, [] { return std::make_unique<Features>(3); });
  cluster.sim.run_for(15s);
  cluster.restart(0, [] {
    auto service = std::make_unique<Features>(4);
    service->drop("alarms", lockstep::since(4));
    return service;
  });
  cluster.sim.run_for(5s);
  const auto list = cluster.call<lockstep::ListCrashesResponse>(0, "/lockstep.Crashes/List", lockstep::ListCrashesRequest());
  REQUIRE_EQ(list->failed_size(), 1);
  lockstep::FailedWorkRequest request;
  request.set_id(list->failed(0).id());
  CHECK_EQ(cluster.call<lockstep::CrashesResponse>(0, "/lockstep.Crashes/RetryWork", request).error().message, no_such_handler().message);
}

TEST_CASE_FIXTURE(RetiringCluster, "a retry of a retired write still gets its first response") {
  const std::string session = open_session(0);
  REQUIRE_EQ(run(0, "Put", row("stop"), in_session(session, 1)), "");
  REQUIRE_EQ(deploy([](Retiring& service) {
               for (Method& method : lockstep::detail::definition_of(service).methods) method.until = 4;
             }),
             4);
  CHECK_EQ(run(0, "Put", row("stop"), in_session(session, 1)), "");
  CHECK_EQ(run(0, "Put", row("stop"), in_session(session, 2)), to_text(method_retired("Put")));
  CHECK_EQ(run(0, "Watch", row("stop")), to_text(method_retired("Watch")));
}

TEST_CASE("a table cannot be dropped in the version whose hook may copy it") {
  Retiring service(3);
  service.drop("old", lockstep::since(3));
  const base::Status valid = validate(service);
  REQUIRE_FALSE(valid.has_value());
  CHECK(valid.error().detail.ends_with("drop it in version 4"));
}

TEST_CASE_FIXTURE(RetiringCluster, "an edit erases a task between its steps") {
  members[0]->options.has_edits = true;
  restart(0, members[0]->make_service);
  lockstep::EditRequest edit;
  edit.set_schema_hash(declared_schema(Schema(members[0]->make_service())).hash());
  lockstep::EditRequest::Row& task = *edit.add_rows();
  task.set_table("loops");
  task.set_key(lockstep::detail::encode(1));
  task.set_expected_digest(row_digest(TableKind::tasks, "an earlier deadline"));
  task.set_erases(true);
  CHECK(static_cast<bool>(call<lockstep::EditResponse>(0, "/lockstep.Edits/Apply", edit)));
  CHECK_EQ(rows_of("loops"), 0);
}

// A handler's own puts of such a type are not checked, because protobuf has serialized them.
TEST_CASE("an edit cannot store malformed bytes in a table whose messages have only numbers") {
  struct Numbers : Features {
    Numbers() : Features(1) {}
    lockstep::Table<int, lockstep::FailedWorkRequest> numbers{this, "numbers"};
  };
  FeaturesCluster cluster(1, [] { return std::make_unique<Numbers>(); });
  cluster[0].options.has_edits = true;
  cluster.start();
  lockstep::EditRequest edit;
  edit.set_schema_hash(declared_schema(Schema(cluster[0].make_service())).hash());
  lockstep::EditRequest::Row& edited = *edit.add_rows();
  edited.set_table("numbers");
  edited.set_key(lockstep::detail::encode(1));

  edited.set_value("\x08\xff");
  const auto refused = cluster.call<lockstep::EditResponse>(0, "/lockstep.Edits/Apply", edit);
  REQUIRE_FALSE(static_cast<bool>(refused));
  CHECK_NE(refused.error().message.find("does not have the types"), std::string::npos);
  edited.set_value("\x08\x7f");
  CHECK(static_cast<bool>(cluster.call<lockstep::EditResponse>(0, "/lockstep.Edits/Apply", edit)));
}

TEST_CASE("a member refuses an edit without rows, or with too many rows or bytes") {
  FeaturesCluster cluster(1);
  cluster[0].options.has_edits = true;
  cluster.start();
  lockstep::EditRequest edit;
  edit.set_schema_hash(declared_schema(Schema(cluster[0].make_service())).hash());
  const auto erase = [&edit](std::string key) {
    lockstep::EditRequest::Row& named = *edit.add_rows();
    named.set_table("rows");
    named.set_key(std::move(key));
    named.set_erases(true);
  };
  SUBCASE("no rows") {}
  SUBCASE("too many rows") {
    for (int i = 0; i <= kEditRowsMax; ++i) erase(std::to_string(i));
  }
  SUBCASE("too many bytes") { erase(std::string(kEditBytesMax, 'k')); }
  const auto applied = cluster.call<lockstep::EditResponse>(0, "/lockstep.Edits/Apply", edit);
  REQUIRE_FALSE(static_cast<bool>(applied));
  CHECK_NE(applied.error().message.find("split it"), std::string::npos);
}

TEST_CASE("an edit fails if a row that it only expects has changed, but not by the rules of 0.5.0") {
  for (const node::Level level : {node::Level::release_0_5, node::kNewestLevel}) {
    FeaturesCluster cluster(1);
    cluster[0].options.has_edits = true;
    cluster[0].run_at(level);
    cluster.start();
    cluster.sim.run_for(5s);
    lockstep::EditRequest edit;
    edit.set_schema_hash(declared_schema(Schema(cluster[0].make_service())).hash());
    const auto name_row = [](lockstep::EditRequest::Row& named, const char* key) {
      named.set_table("rows");
      named.set_key(key);
    };
    name_row(*edit.add_rows(), "changed");
    name_row(*edit.add_kept_rows(), "absent");
    cluster.put(0, row("absent"));
    const auto apply = [&] { return cluster.call<lockstep::EditResponse>(0, "/lockstep.Edits/Apply", edit); };
    if (level == node::kNewestLevel) {
      CHECK_EQ(apply().error().code, lockstep::Code::aborted);
      REQUIRE_EQ(cluster.run(0, "Erase", row("absent")), "");
    }
    CHECK(static_cast<bool>(apply()));
  }
}

TEST_CASE("rows that a release without a schema has left behind get a warning, and can be dropped") {
  FeaturesCluster cluster(1, [] { return std::make_unique<Retiring>(3); });
  cluster[0].run_at(node::Level::release_0_4);
  cluster.start();
  cluster.put(0, row("stop"));
  cluster.sim.run_for(1s);
  cluster[0].run_at(node::kNewestLevel);
  cluster.restart(0, [] { return std::make_unique<Features>(3); });
  cluster.wait_until([&] { return cluster[0].has_logged("a table that no build declares"); });
  CHECK_EQ(cluster.metric(0, R"(lockstep_service_unfinished_work{kind="undeclared",name="old"})"), 1000);

  cluster.restart(0, [] {
    auto service = std::make_unique<Features>(4);
    service->drop("old", lockstep::since(4));
    return service;
  });
  CHECK_LT(cluster.wait_while(0, R"(lockstep_service_table_rows{table="old"})"), io::kTurnMax);
}

}  // namespace service::testing
