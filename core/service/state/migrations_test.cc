// Declared migrations (core/service/engine/migration.cc) in a member. The simulator runs them under faults (property_tests/process/evolution).
#include "core/service/state/migrations.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/api/upgrade.pb.h"
#include "core/node/level_list.h"
#include "core/service/crash/crashes.pb.h"
#include "core/service/state/edits.h"
#include "core/service/testing/features_cluster.h"
#include "core/service/testing/test_backups.h"

namespace service::testing {
namespace {

using lockstep::since;
using Keyed = std::pair<std::string, Row>;

// A request's `owner` names the table, and the default is `old`.
struct Migrating : lockstep::Service {
  explicit Migrating(std::uint32_t version) : Service("features.Rows", version) {
    reads_may_throw();
    method("Put", &Migrating::put);
    method("Erase", &Migrating::take);
    method("Load", &Migrating::load);
    method("Get", &Migrating::get);
    method("Send", &Migrating::send);
  }
  using Service::drop;
  using Service::migrate_by_copy;
  using Service::migrate_in_place;

  lockstep::Table<std::string, Row>& add_table(const std::string& name) { return added.try_emplace(name, this, name).first->second; }
  Row put(lockstep::Write& /*at*/, const Row& request) {
    (request.owner().empty() ? old : added.at(request.owner())).put(request.key(), request);
    return {};
  }
  Row take(lockstep::Write& /*at*/, const Row& request) {
    Row taken = old.get(request.key()).value_or(Row());
    old.erase(request.key());
    return taken;
  }
  Row load(lockstep::Write& /*at*/, const Row& request) {
    for (std::uint32_t i = 0; i < request.count(); ++i) old.put(std::to_string(10'000 + i), row({}, "v" + std::to_string(i)));
    return {};
  }
  Row get(const Row& request) const {
    if (!request.name().empty()) return by_name.get(request.name()).value_or(Keyed()).second;
    return (request.owner().empty() ? old : added.at(request.owner())).get(request.key()).value_or(row({}, "none"));
  }
  Row send(lockstep::Write& at, const Row& request) {
    mails.add(request.key());
    alarms.set(request.key(), at.now + 1s);
    return {};
  }
  static lockstep::Result<std::string> deliver(const std::string& /*key*/, const lockstep::Delivery& /*delivery*/) {
    return lockstep::Error{lockstep::Code::unavailable, "down"};
  }
  void on_sent(lockstep::Write& /*at*/, const std::string& /*key*/, const std::string& /*response*/) {}
  void ring(lockstep::Write& /*at*/, const std::string& key) { old.put(key, row(key, "rung")); }

  static std::optional<std::string> name_of(const Row& one) { return one.name().empty() ? std::nullopt : std::optional(one.name()); }
  lockstep::Table<std::string, Row> old{this, "old"};
  lockstep::UniqueIndex<std::string, Row, std::string> by_name{this, "by_name", old, name_of};
  lockstep::Outbox<std::string, std::string> mails{this, "mails", deliver, &Migrating::on_sent};
  lockstep::Timers<std::string> alarms{this, "alarms", &Migrating::ring};
  std::map<std::string, lockstep::Table<std::string, Row>> added;
};

using Declare = std::function<void(Migrating&)>;

Keyed by_value(const std::string& /*key*/, const Row& one) {
  if (one.value() == "odd") static_cast<void>(std::stoi("x"));
  return {one.value(), one};
}
Row exclaimed(const std::string& /*key*/, Row one) {
  if (one.value() == "odd") static_cast<void>(std::stoi("x"));
  one.set_value(one.value() + "!");
  return one;
}
void copy_by_value(Migrating& service) { service.migrate_by_copy("keys", since(2), service.old, service.add_table("new"), by_value); }
void copy_and_drop(Migrating& service) {
  copy_by_value(service);
  for (const char* const name : {"old", "by_name"}) service.drop(name, since(3));
}

struct MigratingCluster : FeaturesCluster {
  MigratingCluster() : FeaturesCluster(1, release(1, [](Migrating& /*service*/) {})) {
    members[0]->options.has_edits = true;
    members[0]->options.checks_invariants = true;
    start();
  }

  static lockstep::ServiceFactory release(std::uint32_t version, const Declare& declare) {
    return [version, declare] {
      auto service = std::make_unique<Migrating>(version);
      declare(*service);
      return service;
    };
  }
  double settled_version() {
    sim.run_for(5s);
    return metric(0, "lockstep_service_version");
  }
  double deploy(std::uint32_t version, const Declare& declare) {
    members[0]->options.config.build += "+";
    restart(0, release(version, declare));
    return settled_version();
  }
  std::string refusal_of(std::uint32_t version, const Declare& declare) {
    members[0]->crash();
    members[0]->make_service = release(version, declare);
    members[0]->start();
    wait_until([this] { return members[0]->failure || members[0]->is_ready; });
    return members[0]->failure.value_or(base::Error()).detail;
  }
  std::string get_in(const std::string& table, const std::string& key) { return run(0, "Get", row(key, {}, table)); }
  double rows_of(const std::string& table) { return metric(0, "lockstep_service_table_rows{table=\"" + table + "\"}"); }
  std::string reason_for(const std::string& kind) {
    const auto list = call<lockstep::ListCrashesResponse>(0, "/lockstep.Crashes/List", lockstep::ListCrashesRequest());
    for (const auto& work : list->unfinished()) {
      if (work.kind() == kind) return work.reason();
    }
    return {};
  }
  void resume(const std::string& migration) {
    lockstep::EnableHandlerRequest request;
    request.set_name("$" + migration + ".fill");
    REQUIRE(static_cast<bool>(call<lockstep::CrashesResponse>(0, "/lockstep.Crashes/Enable", request)));
  }
  // Returns the error, or an empty string.
  std::string edit(const std::string& table, const std::optional<Row>& before, const Row& after) {
    lockstep::EditRequest request;
    request.set_schema_hash(declared_schema(Schema(members[0]->make_service())).hash());
    lockstep::EditRequest::Row& changed = *request.add_rows();
    changed.set_table(table);
    changed.set_key(after.key());
    if (before) changed.set_expected_digest(row_digest(TableKind::table, before->SerializeAsString()));
    changed.set_value(after.SerializeAsString());
    const auto result = call<lockstep::EditResponse>(0, "/lockstep.Edits/Apply", request);
    return result ? "" : result.error().message;
  }
};

bool has_text(const std::string& text, const std::string& part) {
  if (text.find(part) == std::string::npos) MESSAGE("the text is: ", text);
  return text.find(part) != std::string::npos;
}

TEST_CASE_FIXTURE(MigratingCluster, "a copy counts its rows, follows writes, and owns its target") {
  REQUIRE_EQ(run(0, "Load", counted("", 600)), "");
  const auto omit_and_split = [](const std::string& /*key*/, const Row& one) {
    if (one.value().ends_with('0')) return std::vector<Keyed>();
    return std::vector<Keyed>{{one.value() + "a", one}, {one.value() + "b", one}};
  };
  REQUIRE_EQ(deploy(2, [&](Migrating& s) { s.migrate_by_copy("keys", since(2), s.old, s.add_table("new"), omit_and_split); }), 2);
  CHECK(members[0]->has_logged("finished a migration migration=keys read=600 written=1080 omitted=60"));

  put(0, row("10001", "w1"));
  CHECK_EQ(get_in("new", "v1a") + get_in("new", "w1b"), "nonew1");
  CHECK(has_text(run(0, "Put", row("other", "v2")), "ALREADY_EXISTS"));
  CHECK(has_text(run(0, "Put", row("k", "v", "new")), "change \"old\" instead"));
  CHECK(has_text(edit("new", std::nullopt, row("k")), "change \"old\" instead"));
  CHECK_EQ(edit("old", std::nullopt, row("k", "edited")), "");
  CHECK_EQ(get_in("new", "editeda"), "edited");
  CHECK_EQ(rows_of("new"), 1082);
}

TEST_CASE_FIXTURE(MigratingCluster, "a row that cannot be copied keeps the source, and is named also after a restart") {
  REQUIRE_EQ(run(0, "Load", counted("", 600)), "");
  std::string cause;
  SUBCASE("the function throws") {
    put(0, row("10400", "odd"));
    cause = "the handler threw an exception: stoi";
  }
  SUBCASE("two rows get one key") {
    put(0, row("10400", "v3"));
    cause = R"(it gives two rows the key new["v3"])";
  }
  REQUIRE_EQ(deploy(3, copy_and_drop), 2);
  restart(0, members[0]->make_service);
  CHECK(has_text(reason_for("migration"), R"(cannot take the row old["10400"], because )" + cause));
  CHECK_EQ(rows_of("old"), 600);

  const auto reader = open(0, "Get", row("v599", {}, "new"));
  put(0, row("10400", "corrected"));
  CHECK(has_text(reason_for("migration"), "would succeed"));
  CHECK_FALSE(reader->end.has_value());
  resume("keys");
  CHECK_EQ(outcome(*reader), "v599");
  CHECK_EQ(settled_version(), 3);
  CHECK_EQ(rows_of("new"), 600);
  CHECK_EQ(rows_of("old"), 0);
}

TEST_CASE_FIXTURE(MigratingCluster, "a member refuses a changed function of a migration that has begun") {
  REQUIRE_EQ(run(0, "Load", counted("", 600)), "");
  put(0, row("10400", "odd"));
  const auto rewrite = [](const std::string& suffix, bool throws) -> Declare {
    return [=](Migrating& s) {
      s.migrate_in_place("loud", since(2), s.old, [=](const std::string& key, const Row& one) {
        return throws && one.value() == "odd" ? exclaimed(key, one) : row({}, one.value() + suffix);
      });
    };
  };
  const auto copy = [](const std::string& omitted, const std::string& suffix) -> Declare {
    return [=](Migrating& s) {
      s.migrate_by_copy("keys", since(2), s.old, s.add_table("new"), [=](const std::string& key, const Row& one) {
        return key == omitted ? std::nullopt : std::optional(Keyed(key + suffix, one));
      });
    };
  };
  Declare first = rewrite("!", true);
  Declare second;
  SUBCASE("a rewrite with other results") { second = rewrite("?", true); }
  SUBCASE("a rewrite that no longer throws") { second = rewrite("!", false); }
  SUBCASE("a copy with other keys") { std::tie(first, second) = std::pair(copy("", "a"), copy("", "b")); }
  SUBCASE("a copy that no longer omits one row") { std::tie(first, second) = std::pair(copy("10333", ""), copy("", "")); }
  SUBCASE("a copy that now omits one row") { std::tie(first, second) = std::pair(copy("", ""), copy("10333", "")); }
  REQUIRE_EQ(deploy(2, first), 2);
  sim.run_for(30s);  // so that the next build need not apply it again
  CHECK(has_text(refusal_of(2, second), "does not match its function in this build"));
}

TEST_CASE("a fix takes effect on all members at once, while a client keeps writing the row at which a migration has stopped") {
  const auto release = [](bool has_fix) {
    return MigratingCluster::release(3, [has_fix](Migrating& s) {
      auto rewrite = s.migrate_in_place("loud", since(2), s.old, exclaimed);
      if (has_fix) rewrite.or_else([](const std::string& /*key*/, const Row& /*one*/) { return row({}, "fixed"); });
    });
  };
  FeaturesCluster cluster(3, MigratingCluster::release(1, [](Migrating& /*service*/) {}));
  cluster.start();
  cluster.put(0, row("a", "odd"));
  for (std::size_t member = 0; member < 3; ++member) cluster.restart(member, release(false));
  for (std::size_t member = 0; member < 3; ++member) {
    cluster.sim.run_for(5s);
    REQUIRE_EQ(cluster.metric(0, "lockstep_service_version"), 2);
    for (std::size_t other = 0; other < 3; ++other) CHECK(cluster.run(other, "Erase", row("a")).starts_with("INTERNAL"));
    cluster.restart(member, release(true));
  }
  cluster.sim.run_for(10s);
  for (std::size_t member = 0; member < 3; ++member) {
    CHECK_EQ(cluster.metric(member, "lockstep_service_version"), 3);
    CHECK_EQ(cluster.get(member, "a"), "fixed");
  }
}

TEST_CASE_FIXTURE(MigratingCluster, "another build of the same version needs its own finalization") {
  put(0, row("a", "odd"));
  members[0]->options.config.finalizes_manually = true;
  REQUIRE_EQ(deploy(3, copy_and_drop), 1);
  const auto status = call<lockstep::UpgradeStatus>(0, "/lockstep.Upgrades/Status", lockstep::UpgradeStatusRequest());
  lockstep::FinalizeRequest request;
  request.set_supported_level(status->supported_level());
  request.set_schema_hash(status->schema_hash());
  REQUIRE(static_cast<bool>(call<lockstep::UpgradeStatus>(0, "/lockstep.Upgrades/Finalize", request)));
  REQUIRE_EQ(settled_version(), 2);

  put(0, row("a", "even"));
  CHECK_EQ(deploy(3, [](Migrating& s) { copy_and_drop(s), s.add_table("other"); }), 2);
  CHECK_EQ(deploy(3, copy_and_drop), 3);
}

TEST_CASE_FIXTURE(MigratingCluster, "a copy that cannot finish is abandoned with its target") {
  for (const char* const key : {"a", "b"}) put(0, row(key, "same"));
  REQUIRE_EQ(deploy(3, copy_and_drop), 2);
  CHECK_EQ(deploy(4,
                  [](Migrating& s) {
                    copy_by_value(s);
                    s.drop("new", since(3));
                    s.migrate_by_copy("keys2", since(3), s.old, s.add_table("newer"),
                                      [](const std::string& key, const Row& one) { return Keyed(one.value() + key, one); });
                    for (const char* const name : {"old", "by_name"}) s.drop(name, since(4));
                  }),
           4);
  CHECK_EQ(get_in("newer", "samea") + get_in("newer", "sameb"), "samesame");
  CHECK_EQ(reason_for("migration"), "");
}

TEST_CASE_FIXTURE(MigratingCluster, "handlers see each row of a rewrite converted once, however far it has come") {
  REQUIRE_EQ(run(0, "Load", counted("", 600)), "");
  put(0, row("10400", "odd"));
  REQUIRE_EQ(deploy(3, [](Migrating& s) { s.migrate_in_place("loud", since(2), s.old, exclaimed).keeps_indexes(); }), 2);
  put(0, row("10500", "new form"));
  put(0, row("later", "new form"));
  const auto values = [this] { return get(0, "10001") + get(0, "10599") + get(0, "10500") + get(0, "later"); };
  CHECK_EQ(values(), "v1!v599!new formnew form");
  CHECK(has_text(get(0, "10400"), "threw an exception"));

  CHECK(has_text(edit("old", std::nullopt, row("unknown")), "is rewriting"));
  CHECK_EQ(edit("old", row("10400", "odd"), row("10400", "even")), "");
  resume("loud");
  CHECK_EQ(settled_version(), 3);
  CHECK_EQ(values() + get(0, "10400"), "v1!v599!new formnew formeven!");
}

TEST_CASE_FIXTURE(MigratingCluster, "a rewrite may exchange the keys of a unique index, but not join them") {
  put(0, row("a", "first", {}, "x"));
  put(0, row("b", "second", {}, "y"));
  const auto rename = [](const std::string& from_x, const std::string& from_y) {
    return [from_x, from_y](const std::string& /*key*/, Row one) {
      one.set_name(one.name() == "x" ? from_x : from_y);
      return one;
    };
  };
  SUBCASE("exchange") {
    CHECK_EQ(deploy(3, [&](Migrating& s) { s.migrate_in_place("names", since(2), s.old, rename("y", "x")); }), 3);
    CHECK_EQ(run(0, "Get", row({}, {}, {}, "x")), "second");
  }
  SUBCASE("join") {
    CHECK_EQ(deploy(3, [&](Migrating& s) { s.migrate_in_place("names", since(2), s.old, rename("y", "y")); }), 2);
    CHECK(has_text(reason_for("migration"), R"(old["a"], because it gives two rows the same key in the index "by_name")"));
    const auto reader = open(0, "Get", row({}, {}, {}, "y"));
    sim.run_for(1s);
    CHECK_FALSE(reader->end.has_value());
  }
}

// It changes the name of a row with the value "odd" only.
Row renamed_if_odd(const std::string& /*key*/, Row one) {
  if (one.value() == "odd") one.set_name("renamed");
  return one;
}
void claim_to_keep_indexes(Migrating& service) { service.migrate_in_place("names", since(2), service.old, renamed_if_odd).keeps_indexes(); }

TEST_CASE_FIXTURE(MigratingCluster, "the version does not rise while keeps_indexes() is untrue for one row") {
  REQUIRE_EQ(run(0, "Load", counted("", 5000)), "");
  put(0, row("14321", "odd", {}, "x"));
  SUBCASE("in a running cluster") {}
  SUBCASE("in a restored cluster") { restore_member(*members[0], save_backup(*this, 0)); }
  REQUIRE_EQ(deploy(2, claim_to_keep_indexes), 1);
  CHECK(has_text(reason_for("untrue-claim"), R"(it gives the row old["14321"] another key in the index "by_name")"));
  CHECK_EQ(run(0, "Get", row({}, {}, {}, "x")), "odd");

  CHECK_EQ(deploy(2, [](Migrating& s) { s.migrate_in_place("names", since(2), s.old, renamed_if_odd); }), 2);
  CHECK_EQ(run(0, "Get", row({}, {}, {}, "renamed")), "odd");
}

TEST_CASE("the check of keeps_indexes() follows the writes until the version rises") {
  FeaturesCluster cluster(2, MigratingCluster::release(1, [](Migrating& /*service*/) {}));
  cluster.start();
  cluster.put(0, row("a", "even"));
  const std::string refuted = R"(lockstep_service_unfinished_work{kind="untrue-claim",name="names"})";
  cluster.restart(0, MigratingCluster::release(2, claim_to_keep_indexes));
  cluster.sim.run_for(5s);
  CHECK_EQ(cluster.metric(0, refuted), 0);

  cluster.put(0, row("a", "odd"));
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.metric(0, refuted), 1);
  cluster.restart(1, cluster[0].make_service);
  cluster.sim.run_for(5s);
  CHECK_EQ(cluster.metric(0, "lockstep_service_version"), 1);

  cluster.put(0, row("a", "even"));
  cluster.sim.run_for(5s);
  CHECK_EQ(cluster.metric(0, "lockstep_service_version"), 2);
}

TEST_CASE_FIXTURE(MigratingCluster, "a function of or_else() takes no effect if it breaks keeps_indexes()") {
  put(0, row("a", "odd", {}, "x"));
  REQUIRE_EQ(deploy(3, [](Migrating& s) { s.migrate_in_place("loud", since(2), s.old, exclaimed).keeps_indexes(); }), 2);
  CHECK_EQ(deploy(3, [](Migrating& s) { s.migrate_in_place("loud", since(2), s.old, exclaimed).keeps_indexes().or_else(renamed_if_odd); }),
           2);
  CHECK(has_text(reason_for("untrue-claim"), R"(old["a"])"));
  CHECK(has_text(get(0, "a"), "threw an exception"));
}

TEST_CASE_FIXTURE(MigratingCluster, "neither an edit nor a step of the migration may break keeps_indexes()") {
  put(0, row("a", "odd", {}, "x"));
  bool renames_all = false;
  const auto convert = [&renames_all](const std::string& key, Row one) {
    if (renames_all || one.value() == "rename") one.set_name("renamed");
    return exclaimed(key, one);
  };
  REQUIRE_EQ(deploy(3, [&](Migrating& s) { s.migrate_in_place("loud", since(2), s.old, convert).keeps_indexes(); }), 2);
  CHECK(has_text(edit("old", row("a", "odd", {}, "x"), row("a", "rename", {}, "x")), "another key in the index"));
  REQUIRE_EQ(edit("old", row("a", "odd", {}, "x"), row("a", "even", {}, "x")), "");

  renames_all = true;  // as if the row had escaped the check
  resume("loud");
  CHECK_EQ(settled_version(), 2);
  CHECK(has_text(reason_for("migration"), "has keeps_indexes(), but changes a key"));
}

TEST_CASE("a cluster that had no schema does not drop the source of a copy that has never run") {
  FeaturesCluster cluster(1, MigratingCluster::release(3, [](Migrating& /*service*/) {}));
  cluster[0].run_at(node::Level::release_0_4);
  cluster.start();
  cluster.put(0, row("only", "copy"));
  cluster.sim.run_for(30s);  // so that the next build need not apply it again
  cluster[0].run_at(node::kNewestLevel);
  cluster.restart(0, MigratingCluster::release(3, copy_and_drop));
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.metric(0, R"(lockstep_service_table_rows{table="old"})"), 1);
  CHECK_EQ(cluster.metric(0, R"(lockstep_service_unfinished_work{kind="drop",name="old"})"), 1);
}

TEST_CASE_FIXTURE(MigratingCluster, "a held copy rehearses an upgrade, and neither delivers nor erases") {
  const auto release_timers = [this] {
    return call<lockstep::CrashesResponse>(0, "/lockstep.Crashes/ReleaseTimers", lockstep::ReleaseWorkRequest());
  };
  CHECK(has_text(release_timers().error().message, "is not held"));
  put(0, row("a", "first"));
  REQUIRE_EQ(run(0, "Send", row("b")), "");
  restore_member(*members[0], save_backup(*this, 0));
  REQUIRE_EQ(deploy(2, copy_by_value), 2);
  CHECK_EQ(get_in("new", "rung"), "none");

  REQUIRE(static_cast<bool>(release_timers()));
  REQUIRE_EQ(settled_version(), 2);
  REQUIRE_EQ(deploy(3, copy_and_drop), 3);
  CHECK_EQ(get_in("new", "rung"), "rung");
  CHECK_EQ(rows_of("old"), 2);
  CHECK_EQ(metric(0, R"(lockstep_service_unfinished_work{kind="held-outboxes",name=""})"), 1);
  CHECK_EQ(reason_for("retrying"), "");
}

TEST_CASE_FIXTURE(MigratingCluster, "a later release may lack a table that a rollback has left, unless that has rows") {
  const auto nothing = [](Migrating& /*service*/) {};
  REQUIRE_EQ(deploy(1, [](Migrating& s) { s.add_table("left"); }), 1);
  SUBCASE("empty") {
    REQUIRE_EQ(deploy(1, nothing), 1);
    CHECK_EQ(deploy(2, nothing), 2);
  }
  SUBCASE("with rows") {
    put(0, row("k", "v", "left"));
    sim.run_for(30s);  // so that the next build need not apply it again
    REQUIRE_EQ(deploy(1, nothing), 1);
    CHECK(has_text(refusal_of(2, nothing), "\"left\" is missing"));
  }
}

TEST_CASE("a wrong declaration of a migration gets a message that says what to change") {
  const auto same = [](const std::string& key, const Row& one) { return Keyed(key, one); };
  const auto copy = [&same](Migrating& s, const char* name, std::uint32_t version, const std::string& from, const std::string& to) {
    return s.migrate_by_copy(name, since(version), from == "old" ? s.old : s.add_table(from), to == "old" ? s.old : s.add_table(to), same);
  };
  const auto rewrite = [](Migrating& s, const char* name, std::uint32_t version) {
    s.migrate_in_place(name, since(version), s.old, exclaimed);
  };
  const std::pair<Declare, std::string> cases[] = {
      {[&](Migrating& s) { copy(s, "m", 5, "old", "a"); }, "needs a version from 2"},
      {[&](Migrating& s) { copy(s, "old", 2, "old", "a"); }, "has the name of a table"},
      {[&](Migrating& s) { copy(s, "m", 2, "old", "old"); }, "use migrate_in_place()"},
      {[&](Migrating& s) { copy(s, "m", 2, "old", "a").until(2); }, "needs an until()"},
      {[&](Migrating& s) { copy(s, "m", 2, "a", "b"), s.drop("a", since(2)); }, "drop that in version 3"},
      {[&](Migrating& s) { copy(s, "m", 2, "a", "b"), s.drop("m", since(3)); }, "cannot be dropped"},
      {[&](Migrating& s) { copy(s, "m", 2, "a", "b"), copy(s, "n", 2, "b", "a"); }, "which fills its source"},
      {[&](Migrating& s) { copy(s, "m", 2, "a", "c"), copy(s, "n", 3, "b", "c"); }, "which has the same target"},
      {[&](Migrating& s) { copy(s, "m", 2, "a", "c").until(3), copy(s, "n", 2, "b", "c"); }, "which has the same target"},
      {[&](Migrating& s) { copy(s, "m", 2, "a", "b"), s.drop("b", since(3)), s.drop("a", since(4)); }, "nothing has copied"},
      {[&](Migrating& s) { copy(s, "m", 2, "old", "a"), rewrite(s, "n", 3); }, "does not use its table"},
      {[&](Migrating& s) { copy(s, "m", 2, "a", "old").until(4), rewrite(s, "n", 3); }, "does not use its table"},
      {[&](Migrating& s) { rewrite(s, "m", 2), rewrite(s, "n", 2); }, "does not use its table"},
      {[&](Migrating& s) { rewrite(s, "m", 2), rewrite(s, "m", 3); }, "two migrations are named"},
  };
  for (const auto& [declare, message] : cases) {
    const base::Status valid = validate(*MigratingCluster::release(4, declare)());
    REQUIRE_FALSE(valid.has_value());
    CHECK(has_text(valid.error().detail, message));
  }
}

}  // namespace
}  // namespace service::testing
