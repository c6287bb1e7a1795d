// Dropped and erased rows that are still in the store, through simulated members.
#include "core/service/state/tombstones.h"

#include <doctest/doctest.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>

#include "core/node/level_list.h"
#include "core/service/testing/features_cluster.h"
#include "core/service/testing/test_backups.h"

namespace service::testing {

namespace {

constexpr int kDoomedCount = 3000;

// Version 4 drops a table and its timers, or erases two rows in three of that table.
struct Doomed : Features {
  Doomed(std::uint32_t version, bool drops) : Features(version) {
    on_version(3, &Doomed::fill);
    if (version < 4) return;
    if (drops) {
      drop("old", lockstep::since(4));
      drop("alarms", lockstep::since(4)).discard_pending_work();
    } else {
      on_version(4, &Doomed::thin_out);
    }
  }

  void fill(lockstep::Write& at) {
    for (int i = 0; i < kDoomedCount; ++i) old.put(i * 7 % kDoomedCount, "a doomed value");
    for (int i = 0; i < 100; ++i) (i % 2 == 0 ? alarms : kept_alarms).set(i, at.now + 1000h + i * 1s);
  }
  void thin_out(lockstep::Write& /*at*/) {
    for (int i = 0; i < kDoomedCount; ++i) {
      if (i % 3 != 0) old.erase(i);
    }
  }
  void ring(lockstep::Write& /*at*/, const int& /*key*/) {}

  lockstep::Table<int, std::string> old{this, "old"};
  lockstep::Timers<int> alarms{this, "alarms", &Doomed::ring};
  lockstep::Timers<int> kept_alarms{this, "kept_alarms", &Doomed::ring};
};

// Its members delete one dead row in each slice, and at most a few with their entry.
struct DoomedCluster : FeaturesCluster {
  explicit DoomedCluster(std::size_t size) : FeaturesCluster(size, [] { return std::make_unique<Doomed>(3, false); }) {
    for (const std::unique_ptr<TestMember>& member : members) {
      member->options.limits.erased_rows_per_step = 1;
      node::Tuning& tuning = member->options.tuning;
      tuning.store_batch_rows = 20;
      tuning.log_segment_bytes = 64U << 10U;
      member->machine.disk_faults().capacity_bytes = 40U << 20U;
    }
  }

  void deploy(bool drops) {
    for (const std::unique_ptr<TestMember>& member : members) {
      member->crash();
      member->make_service = [drops] { return std::make_unique<Doomed>(4, drops); };
    }
    start();
  }
  void wait_for_dead_rows(std::size_t member) {
    for (int i = 0; dead_rows(member) == 0; sim.run_for(10ms)) REQUIRE(++i < 2000);
    sim.run_for(300ms);  // the store now has the tombstone
  }
  double rows_of(std::size_t member, const std::string& table) {
    return metric(member, "lockstep_service_table_rows{table=\"" + table + "\"}");
  }
  double dead_rows(std::size_t member) { return metric(member, "lockstep_service_dead_rows"); }
};

int doomed_values_in(const std::string& backup) {
  int count = 0;
  for (std::size_t at = backup.find("a doomed value"); at != std::string::npos; at = backup.find("a doomed value", at + 1)) ++count;
  return count;
}

}  // namespace

TEST_CASE("a tombstone kills only earlier rows") {
  Tombstones tombstones;
  const auto passes = [&tombstones](std::uint64_t id, const std::string& row) {
    return tombstones.passes({sqlite::Bucket::key, id, 0, 0, row});
  };
  CHECK_FALSE(passes(10, table_tombstone("old", false)));
  CHECK_FALSE(passes(300, rows_tombstone(std::array<std::uint64_t, 2>{4, 200})));
  CHECK_FALSE(passes(9, encode_row({"old", "key", "value"})));
  CHECK(passes(11, encode_row({"old", "key", "value"})));
  for (const std::uint64_t id : {3U, 4U, 199U, 200U}) CHECK_EQ(passes(id, encode_row({"other", "key", "value"})), id % 2 == 1);
}

TEST_CASE("dead rows return neither after a restart nor in a backup, and their space becomes free") {
  for (const bool drops : {true, false}) {
    CAPTURE(drops);
    const int live_count = drops ? 0 : kDoomedCount / 3;
    DoomedCluster cluster(1);
    cluster.start();
    cluster.sim.run_for(6s);
    const std::int64_t bytes_before = cluster.status(0).dbsizeinuse();
    cluster.deploy(drops);
    cluster.wait_for_dead_rows(0);
    const std::string backup = save_backup(cluster, 0);
    CHECK_EQ(doomed_values_in(backup), live_count);

    cluster.restart(0, cluster[0].make_service);
    REQUIRE_GT(cluster.dead_rows(0), 0);
    CHECK_EQ(cluster.rows_of(0, "old"), live_count);
    CHECK_LT(cluster.wait_while(0, "lockstep_service_dead_rows"), io::kTurnMax);
    cluster.sim.run_for(6s);
    if (drops) CHECK_LT(cluster.status(0).dbsizeinuse(), bytes_before - std::int64_t{kDoomedCount} * 14);

    cluster.restart(0, cluster[0].make_service);
    CHECK_EQ(cluster.dead_rows(0), 0);
    CHECK_EQ(cluster.rows_of(0, "old"), live_count);
    CHECK_EQ(cluster.rows_of(0, "alarms"), drops ? 0 : 50);
    CHECK_EQ(cluster.rows_of(0, "kept_alarms"), 50);

    cluster[0].machine.disk_faults().capacity_bytes = 1U << 30U;
    restore_member(cluster[0], backup);
    cluster.start();
    CHECK_EQ(cluster.rows_of(0, "old"), live_count);
    CHECK_EQ(cluster.dead_rows(0), 0);
  }
}

TEST_CASE("a member that gets dead rows in a snapshot has the same state, and frees them" * doctest::test_suite("slow")) {
  DoomedCluster cluster(3);
  for (std::size_t member = 0; member < 3; ++member) {
    node::Tuning& tuning = cluster[member].options.tuning;
    tuning.catch_up_entries = 0;
    tuning.truncate_step_entries = 1;
    tuning.kept_entries_max = 10;
    tuning.store_checkpoint_delay = 50ms;
  }
  cluster.start();
  cluster.sim.run_for(6s);
  cluster.deploy(true);
  const std::size_t leader = cluster.leader();
  cluster.wait_for_dead_rows(leader);

  const std::size_t absent = (leader + 1) % 3;
  cluster[absent].crash();
  for (int i = 0; i < 60; ++i) cluster.put(leader, row("key", std::string(3000, 'x')));
  cluster.sim.run_for(500ms);
  cluster.start();
  REQUIRE(cluster[absent].has_logged("applied snapshot"));
  CHECK_GT(cluster.dead_rows(absent), 0);
  CHECK_EQ(cluster.rows_of(absent, "old"), 0);
  cluster.wait_while(absent, "lockstep_service_dead_rows");
  cluster.put(absent, row("key"));
  cluster.sim.run_for(6s);
  CHECK_EQ(cluster.status(leader).errors_size(), 0);
}

TEST_CASE("a dropped table keeps its rows until feature level 23") {
  DoomedCluster cluster(1);
  cluster[0].run_at(node::Level::release_0_6);
  cluster.start();
  cluster.sim.run_for(3s);
  cluster.deploy(true);
  cluster.sim.run_for(6s);
  REQUIRE_EQ(cluster.metric(0, "lockstep_service_version"), 4);
  CHECK_EQ(cluster.rows_of(0, "old"), kDoomedCount);

  cluster[0].run_at(node::kNewestLevel);
  cluster.deploy(true);
  cluster.wait_for_dead_rows(0);
  CHECK_EQ(cluster.rows_of(0, "old"), 0);
}

}  // namespace service::testing
