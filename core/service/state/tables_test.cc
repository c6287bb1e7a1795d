// Tables, through a simulated member.
#include <map>
#include <string>
#include <tuple>

#include "core/base/hash.h"
#include "core/node/level_list.h"
#include "core/service/testing/test_script.h"
#include "property_tests/property.h"
#include "storage/sqlite/page.h"

namespace service::testing {
namespace {

PROPERTY("keys sort as their bytes do, and decode to themselves") {
  using Key = std::tuple<std::string, std::int64_t, std::uint8_t, std::string>;
  const auto some_key = [] {
    const auto letters = rc::gen::container<std::string>(rc::gen::element('\0', '\1', 'a', '\xff'));
    return *rc::gen::tuple(rc::gen::resize(3, letters), rc::gen::arbitrary<std::int64_t>(), rc::gen::arbitrary<std::uint8_t>(), letters);
  };
  property_tests::property("order", [&] {
    const Key left = some_key();
    const Key right = some_key();
    RC_ASSERT((left < right) == (lockstep::detail::encode(left) < lockstep::detail::encode(right)));
    Key decoded;
    RC_ASSERT(lockstep::detail::decode(lockstep::detail::encode(left), decoded));
    RC_ASSERT(decoded == left);
  });
}

TEST_CASE("a write that fails, waits or throws changes nothing") {
  ScriptCluster cluster(1);
  cluster.start();
  cluster.write(0, "put a 1 put b 2 timer t 1000");
  CHECK_EQ(cluster.write(0, "put a 9 erase b put c 3 put c 4 erase a add cancel t timer u 1 fail"), "ABORTED: failed");
  CHECK_EQ(cluster.write(0, "erase a timer u soon"), "INTERNAL: the handler threw an exception");
  const auto waiting = cluster.begin_write(0, "erase a add take missing");
  cluster.sim.run_for(2s);
  CHECK_EQ(cluster.read(0), "a=1 b=2 t=! ");
  CHECK_EQ(cluster.write(0, "add"), "1");
  CHECK(cluster.has_metric(0, R"(lockstep_service_table_rows{table="rows"} 3)"));
}

TEST_CASE("scans cover ranges and prefixes in both directions, and tolerate changes") {
  ScriptCluster cluster(1);
  cluster.set_custom([](Script& script, lockstep::Write& /*at*/) {
    std::string seen;
    const auto note = [&seen](const auto& scan) {
      for (const auto& [key, value] : scan) seen += key + ",";
      seen += " ";
    };
    note(script.rows.range("ab", "c"));
    note(script.rows.range("ab", "c").reversed());
    note(script.rows.from("b"));
    note(script.rows.with_prefix("a"));
    note(script.rows.range("c", "a"));
    seen += script.rows.first()->first + script.rows.last()->first + " ";
    for (const auto& [key, value] : script.rows) script.rows.erase(key);
    note(script.rows);
    for (const char* const name : {"x", "xy"}) {
      for (const int number : {1, -1}) script.pairs.insert({name, number});
    }
    for (const auto& [name, number] : script.pairs.with_prefix("x")) seen += name + std::to_string(number);
    return seen;
  });
  cluster.start();
  CHECK_EQ(cluster.write(0, "put c 1 put a 1 put b 1 put ab 1 custom"), "ab,b, b,ab, b,c, a,ab,  ac  x-1x1");
}

// Superseded rows stay in the store for a while, and must never come back.
TEST_CASE("the tables equal a map after restarts and snapshots") {
  ScriptCluster cluster(3);
  cluster.keep_short_logs();
  for (std::size_t member = 0; member < 3; ++member) {
    cluster[member].options.tuning.store_batch_rows = 4;  // so that few rows are superseded within their batch
    cluster[member].options.tuning.store_neighbour_rows = 1;
  }
  cluster.start();
  std::map<std::string, std::string> model;
  for (std::uint64_t round = 0; round < 4; ++round) {
    cluster[2].crash();
    cluster.leader();
    for (std::uint64_t i = 0; i < 120; ++i) {
      std::string steps;
      for (std::uint64_t step = 0; step < 3; ++step) {
        const std::uint64_t draw = base::mix64(round, i * 3 + step);
        const std::string key = std::to_string(draw % 40);
        if (draw / 40 % 5 == 0) model.erase(key);
        else model[key] = std::to_string(i);
        steps += model.contains(key) ? " put " + key + " " + model[key] : " erase " + key;
      }
      REQUIRE_EQ(cluster.write(0, steps), "");
    }
    cluster.sim.run_for(6s);
    cluster.start();
    CHECK(cluster[2].server->metrics().find("etcd_network_snapshot_receive_success") != std::string::npos);
    cluster[round % 3].crash();
    cluster.start();
    std::string expected;
    for (const auto& [key, value] : model) expected.append(key).append("=").append(value).append(" ");
    for (std::size_t member = 0; member < 3; ++member) CHECK_EQ(cluster.read(member), expected);
  }
  cluster.sim.run_for(6s);
  CHECK_EQ(cluster.status(0).errors_size(), 0);
}

TEST_CASE("a store gets packs only at feature level 22, and then has rows of both kinds") {
  ScriptCluster cluster(1);
  const auto format_version = [&] {
    cluster.sim.run_for(6s);
    std::byte version{};
    const auto file = cluster[0].machine.world().disk.open_page_file("store-1/db", io::Open::existing);
    REQUIRE(file.value()->read(sqlite::kFormatVersionOffset + 3, {&version, 1}).has_value());
    return static_cast<int>(version);
  };
  cluster[0].run_at(node::Level::release_0_5);
  cluster.start();
  cluster.write(0, "put a 1 put b 2 put c 3");
  CHECK_LT(format_version(), 4);

  cluster[0].crash();
  cluster[0].run_at(node::Level::release_0_6);
  cluster.start();
  cluster.sim.run_for(6s);
  cluster.write(0, "put b 4 put d 5 put e 6");
  CHECK_EQ(format_version(), 4);
  cluster.write(0, "erase a erase d");
  cluster.sim.run_for(6s);
  cluster[0].crash();
  cluster.start();
  CHECK_EQ(cluster.read(0), "b=4 c=3 e=6 ");
}

TEST_CASE("overwriting rows does not grow the store without bound") {
  ScriptCluster cluster(1);
  cluster[0].options.tuning.store_batch_rows = 50;  // so that no row is superseded within its batch
  cluster[0].options.tuning.store_neighbour_rows = 1;
  cluster.start();
  for (int i = 0; i < 600; ++i) cluster.write(0, "put " + std::to_string(i * 7 % 100) + " " + std::string(2000, 'x'));
  cluster.sim.run_for(6s);
  CHECK_LT(cluster.status(0).dbsizeinuse(), 2 * 100 * 2000);
}

TEST_CASE("above the quota, only writes that add no rows succeed") {
  ScriptCluster cluster(1);
  cluster[0].options.config.quota_backend_bytes = 100'000;
  cluster.start();
  std::string outcome;
  for (int i = 0; i < 100 && outcome.empty(); ++i) outcome = cluster.write(0, "put " + std::to_string(i) + " " + std::string(5000, 'x'));
  CHECK(outcome.starts_with("RESOURCE_EXHAUSTED: lockstep: the disk is nearly full or the quota is reached"));
  for (int i = 0; i < 15; ++i) CHECK_EQ(cluster.write(0, "erase " + std::to_string(i)), "");
  cluster.sim.run_for(6s);
  CHECK(cluster.write(0, "put new 1").starts_with("RESOURCE_EXHAUSTED"));

  etcdserverpb::AlarmRequest disarm;
  disarm.set_action(etcdserverpb::AlarmRequest::DEACTIVATE);
  disarm.set_alarm(etcdserverpb::NOSPACE);
  disarm.set_memberid(cluster.status(0).header().member_id());
  CHECK(static_cast<bool>(cluster.call<etcdserverpb::AlarmResponse>(0, "/etcdserverpb.Maintenance/Alarm", disarm)));
  CHECK_EQ(cluster.write(0, "put new 1"), "");
}

}  // namespace
}  // namespace service::testing
