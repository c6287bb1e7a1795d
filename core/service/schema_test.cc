// The checks of a service's definition, its version, and its determinism.
#include <functional>
#include <memory>
#include <string>

#include "core/node/level_list.h"
#include "core/service/testing/test_script.h"

namespace service::testing {
namespace {

// Lets a test call what a constructor would.
struct Sketch : lockstep::Service {
  explicit Sketch(std::string name = "script.Script", std::uint32_t version = 1) : Service(std::move(name), version) {}
  using Service::drop;
  using Service::gauge;
  using Service::method;
  using Service::oldest_version;
  using Service::on_version;
  using Service::session_timeout;
  script::Text echo(const script::Text& request) const { return request; }
  script::Other other(const script::Text& /*request*/) const { return {}; }
  script::Text write(lockstep::Write& /*at*/, const script::Text& request) { return request; }
  lockstep::Next<script::Text> cursor(const lockstep::Read& at, script::Text& /*request*/) const { return at.wait(); }
  void hook(lockstep::Write& /*at*/) {}

  static void add_outbox(Sketch& sketch, lockstep::OutboxOptions options) {
    const auto deliver = [](int request, const lockstep::Delivery& /*delivery*/) { return request; };
    const auto handle = [](Sketch& /*sketch*/, lockstep::Write& /*at*/, int /*request*/, int /*response*/) {};
    const lockstep::Outbox<int, int> outbox(&sketch, "o", deliver, handle, options);
  }
  static void add_foreign_index(Sketch& sketch) {
    Sketch other;
    const lockstep::Table<int, int> table(&other, "t");
    const lockstep::Index<int, int, int> index(&sketch, "i", table, std::negate<>());
  }
};

TEST_CASE("a wrong definition gets a message that says what to change") {
  const auto table = [](Sketch& sketch, const char* name) { const lockstep::Set<int> set(&sketch, name); };
  const std::pair<std::function<void(Sketch&)>, std::string_view> cases[] = {
      {[](Sketch& d) { d.method("Raed", &Sketch::echo); }, "Raed is not in script.proto, which declares Write, Read, Later"},
      {[](Sketch& d) { d.method("Read", &Sketch::echo); }, "Read has two handlers"},
      {[](Sketch& d) { d.method("Stream", &Sketch::write); }, "returns a stream, so its handler must be const"},
      {[](Sketch& d) { d.method("Write", &Sketch::cursor); }, "declare it with `returns (stream"},
      {[](Sketch& d) { d.method("Stream", &Sketch::cursor); }, "both need a field named `position`"},
      {[](Sketch& d) { d.method("Stream", &Sketch::cursor).position_field("numbers"); }, "needs the same type in both messages"},
      {[](Sketch& d) { d.method("Write", &Sketch::write).allow_stale(); }, "is not a unary read"},
      {[](Sketch& d) { d.method("Write", &Sketch::write).until(2); }, "needs an until() that is above its since()"},
      {[](Sketch& d) { d.drop("t", lockstep::since(2)); }, "needs a version from 2 up to the service's own"},
      {[](Sketch& d) { d.oldest_version(2); }, "oldest_version() needs a version"},
      {[](Sketch& d) { d.on_version(2, &Sketch::hook); }, "`on_version(2)` is new in version 2"},
      {[](Sketch& d) { d.on_version(1, &Sketch::hook), d.on_version(1, &Sketch::hook); }, "has two handlers"},
      {[](Sketch& d) { const lockstep::Counter<1> counter(&d, "a", "", "le"); }, "Prometheus reserves the label"},
      {[](Sketch& d) { const lockstep::Histogram<> histogram(&d, "a", "", {2, 1}); }, "in ascending order"},
      {[](Sketch& d) { Sketch::add_outbox(d, {.in_flight_max = 0}); }, "an in_flight_max from 1 to 1000"},
      {[](Sketch& d) { Sketch::add_outbox(d, {.backoff_max = 1ms}); }, "a backoff_min that is not above"},
      {[](Sketch& d) { Sketch::add_foreign_index(d); }, "declare the index \"i\" after its table"},
      {[](Sketch& d) { d.method("Different", &Sketch::echo); }, "takes script.Other, but its handler takes script.Text"},
      {[](Sketch& d) { d.method("Write", &Sketch::other); }, "returns script.Text, but its handler returns script.Other"},
      {[](Sketch& d) { d.method("Later", &Sketch::echo).since(2); }, "is new in version 2"},
      {[&](Sketch& d) { table(d, "a b"); }, "the table \"a b\" needs a name"},
      {[&](Sketch& d) { table(d, "a"), table(d, "a"); }, "two tables are named \"a\""},
      {[](Sketch& d) { d.gauge("etcd_rows", "", [] { return 0; }); }, "prefix of the built-in metrics"},
      {[](Sketch& d) { d.session_timeout(0s); }, "the session timeout must be"},
  };
  for (const auto& one : cases) {
    Sketch sketch;
    sketch.method("Read", &Sketch::echo);
    REQUIRE(validate(sketch).has_value());
    one.first(sketch);
    const base::Status status = validate(sketch);
    REQUIRE_FALSE(status.has_value());
    CHECK_MESSAGE(status.error().detail.find(one.second) != std::string::npos, status.error().detail);
  }
  Sketch built_in("lockstep.Sessions");
  CHECK(validate(built_in).error().detail.ends_with("every member already serves this name; choose another"));
  Sketch without_package("Script");
  CHECK(validate(without_package).error().detail.find("with its package") != std::string::npos);
}

TEST_CASE("new methods and rules apply once every member has them, and then an old build refuses to start") {
  ScriptCluster cluster(3);
  cluster.start();
  const auto later = [&] { return cluster.outcome(*cluster.begin_call(0, "/script.Script/Later", text("version").SerializeAsString())); };
  const auto restart = [&](std::size_t member, std::uint32_t version) {
    cluster[member].crash();
    cluster[member].make_service = [version] { return std::make_unique<Script>(version); };
    cluster[member].start();
    cluster.sim.run_for(12s);
  };
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK_EQ(cluster.write(0, "version"), "1");
    CHECK(later().starts_with("UNIMPLEMENTED"));
    restart(member, 2);
  }
  CHECK_EQ(later(), "2");
  restart(1, 1);
  REQUIRE(cluster[1].failure.has_value());
  CHECK(cluster[1].failure->detail.ends_with("has version 2 of script.Script, but this build has only version 1; run a later build"));
}

TEST_CASE("a new cluster has its members' version before it serves") {
  TestCluster cluster(3, [] { return std::make_unique<Script>(3); });
  cluster.start();
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK(cluster[member].server->metrics().find("\nlockstep_service_version 3\n") != std::string::npos);
  }
}

TEST_CASE("a member refuses the data of another service, whether it is in the store or only in the log") {
  for (const base::Duration age : {0s, 10s}) {
    ScriptCluster cluster(1);
    cluster.start();
    cluster.sim.run_for(age);
    cluster[0].crash();
    cluster[0].make_service = [] {
      auto other = std::make_unique<Sketch>("script.Second");
      other->method("Read", &Sketch::echo);
      return other;
    };
    cluster[0].start();
    cluster.wait_until([&] { return cluster[0].failure.has_value(); });
    CHECK(cluster[0].failure->detail.ends_with("belongs to script.Script, but this program serves script.Second"));
  }
}

TEST_CASE("below feature level 23, nondeterminism is reported with its member, and stops writes") {
  ScriptCluster cluster(3);
  for (const auto& member : cluster.members) member->run_at(node::Level::release_0_6);
  for (const std::size_t first_member : {0U, 2U}) {
    cluster.set_custom(
        [first_member](Script& script, lockstep::Write& /*at*/) {
          script.rows.put("same", "1");
          script.counter.set(static_cast<std::int64_t>(first_member));
          return std::string();
        },
        first_member);
  }
  cluster.start();
  cluster.write(0, "custom");
  for (int i = 0; i < 10; ++i) cluster.write(0, "put a 1");
  cluster.sim.run_for(7s);

  const std::string odd = base::to_text(base::MemberId(cluster.status(2).header().member_id()));
  const TestMember& leader = cluster[cluster.leader()];
  CHECK(leader.has_logged("member-in-minority=" + odd));
  CHECK(cluster.write(0, "add").starts_with("DATA_LOSS"));
  CHECK_EQ(cluster.read(0, "same"), "1");
  CHECK(cluster.read(2, "same").starts_with("DATA_LOSS"));
}

}  // namespace
}  // namespace service::testing
