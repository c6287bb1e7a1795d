#include "storage/sqlite/backend.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <string>

#include "io/work_list.h"
#include "storage/sqlite/test_member.h"

namespace sqlite {

using namespace std::chrono_literals;
using testing::Model;
using testing::same_rows;
using testing::TestDone;
using testing::TestMember;

namespace {

std::string text_at(Backend& backend, Bucket bucket, std::uint64_t id) {
  const auto value = backend.read(bucket, id);
  REQUIRE(value.has_value());
  return *value ? std::string(**value) : "none";
}

// The ids of a bucket, by read_at_or_after().
std::string ids_of(Backend& backend, Bucket bucket) {
  std::string ids;
  for (std::uint64_t from = 0;;) {
    const auto row = backend.read_at_or_after(bucket, from);
    REQUIRE(row.has_value());
    if (!*row) return ids;
    ids += std::to_string((*row)->id) + "=" + std::string((*row)->value) + " ";
    from = (*row)->id + 1;
  }
}

}  // namespace

// Found by the simulator (single, seed 130455): a hash passed all rows that a compaction had just removed in one turn.
TEST_CASE("whoever walks over many removed rows can stop between them") {
  io::sim::Simulation sim(1);
  TestMember member(sim, {});
  REQUIRE(member.open());
  constexpr std::uint64_t kRows = 500;
  for (std::uint64_t id = 1; id <= kRows; ++id) member.put(id, "value");
  REQUIRE(sim.run_until([&] { return member.backend().unmaterialised_bytes() == 0; }, 5s));
  for (std::uint64_t id = 1; id < kRows; ++id) member.backend().discard(Bucket::key, id);
  std::uint64_t from = 0;
  int steps = 0;
  for (;; ++steps) {
    const base::Result<Step> step = member.backend().step_to(Bucket::key, from);
    REQUIRE(step.has_value());
    if (step->row) {
      CHECK_EQ(step->row->id, kRows);
      break;
    }
    REQUIRE_GT(step->go_on_from, from);
    from = step->go_on_from;
  }
  CHECK_GT(steps, 5);
  CHECK_EQ(ids_of(member.backend(), Bucket::key), "500=value ");
}

TEST_CASE("a close writes every finished entry, unless it would have to wait or batches are withheld") {
  constexpr std::uint64_t kEntries = 35;
  io::sim::Simulation sim(1);
  BackendOptions options;
  options.batch_rows = 10;
  TestMember member(sim, options);
  REQUIRE(member.open());
  std::uint64_t expected = 0;
  SUBCASE("one batch is being written, two are sealed, and one is open") { expected = kEntries; }
  SUBCASE("the disk is full") { member.node().disk_faults().is_full = true; }
  SUBCASE("batches are withheld") { member.backend().withhold_batches(true); }
  for (std::uint64_t id = 1; id <= kEntries; ++id) member.put(id, std::string(5000, 'x'));
  member.close();

  member.node().disk_faults().is_full = false;
  REQUIRE(member.open());
  CHECK_EQ(member.applied(), expected);
  CHECK_EQ(member.opened_rows.size(), expected);
}

TEST_CASE("a row is read from the tail, from the store, and after a restart") {
  io::sim::Simulation sim(1);
  TestMember member(sim, {});
  REQUIRE(member.open());
  CHECK_EQ(member.applied(), 0);
  member.put(1, "one");
  member.put(7, "a lease", Bucket::lease);
  CHECK_EQ(text_at(member.backend(), Bucket::key, 1), "one");
  CHECK_GT(member.backend().unmaterialised_bytes(), 0);
  CHECK(sim.run_until([&] { return member.backend().unmaterialised_bytes() == 0; }, 1s));
  CHECK_EQ(member.rooms, 1);
  CHECK_EQ(text_at(member.backend(), Bucket::key, 1), "one");
  CHECK_EQ(text_at(member.backend(), Bucket::lease, 7), "a lease");
  CHECK_EQ(text_at(member.backend(), Bucket::key, 2), "none");
  const base::Hash128 state = member.backend().state();
  member.close();
  REQUIRE(member.open());
  CHECK_EQ(member.applied(), 2);
  CHECK_EQ(member.backend().applied_term(), base::Term(1));
  CHECK(member.backend().state() == state);
  CHECK(same_rows(member.opened_rows, member.rows()));
  CHECK_EQ(text_at(member.backend(), Bucket::key, 1), "one");
}

TEST_CASE("reads merge what is stored with what is not yet") {
  io::sim::Simulation sim(2);
  TestMember member(sim, {});
  REQUIRE(member.open());
  for (const std::uint64_t id : {2U, 4U, 6U}) member.put(id, "s", Bucket::auth);
  REQUIRE(member.run_until_durable());
  CHECK_EQ(ids_of(member.backend(), Bucket::auth), "2=s 4=s 6=s ");
  member.put(1, "t", Bucket::auth);
  member.put(4, "t", Bucket::auth);
  member.put(9, "t", Bucket::auth);
  CHECK_EQ(ids_of(member.backend(), Bucket::auth), "1=t 2=s 4=t 6=s 9=t ");
  member.model.add_entry({{Row{Bucket::auth, 6, 0, 0, {}}, true}, {Row{Bucket::auth, 9, 0, 0, {}}, true}});
  member.apply_next();
  CHECK_EQ(ids_of(member.backend(), Bucket::auth), "1=t 2=s 4=t ");
  CHECK_EQ(text_at(member.backend(), Bucket::auth, 6), "none");
  member.backend().discard(Bucket::auth, 2);
  CHECK_EQ(ids_of(member.backend(), Bucket::auth), "1=t 4=t ");
  REQUIRE(member.run_until_durable());
  CHECK_EQ(ids_of(member.backend(), Bucket::auth), "1=t 4=t ");
  CHECK_EQ(ids_of(member.backend(), Bucket::key), "");
}

TEST_CASE("a read pays for the pages that the device has to bring") {
  io::sim::Simulation sim(9);
  TestMember member(sim, {});
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 3; ++id) member.put(id, std::string(20'000, 'v'));
  REQUIRE(member.run_until_durable());
  member.close();
  for (const std::uint32_t cold_per_million : {0U, 1'000'000U}) {
    CAPTURE(cold_per_million);
    member.node().disk_faults().read.tail_per_million = cold_per_million;
    REQUIRE(member.open());  // with an empty cache
    const io::Budget& budget = member.node().world().loop.budget();
    const std::uint64_t before = budget.count(io::Work::page_fetched);
    CHECK_EQ(text_at(member.backend(), Bucket::key, 2).size(), 20'000);
    const std::uint64_t fetched = budget.count(io::Work::page_fetched) - before;
    if (cold_per_million == 0) CHECK_EQ(fetched, 0);
    else CHECK_GE(fetched, 3);  // a page has 8192 bytes
    member.close();
  }
}

struct TestRowWait final : RowWait {
  void on_row_there() override { is_there = true; }
  bool is_there = false;
};

TEST_CASE("who does not wait for the device is told when memory has the row") {
  io::sim::Simulation sim(10);
  TestMember member(sim, {});
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 20; ++id) member.put(id, std::string(20'000, static_cast<char>('a' + id)));
  REQUIRE(member.run_until_durable());
  member.close();
  REQUIRE(member.open());  // with an empty cache
  member.node().disk_faults().read.tail_per_million = 1'000'000;
  const io::Budget& budget = member.node().world().loop.budget();
  const std::uint64_t before = budget.count(io::Work::page_fetched);
  std::array<TestRowWait, 20> waits;
  for (std::uint64_t id = 1; id <= waits.size(); ++id) {
    const auto row = member.backend().read_at_once(id, waits[id - 1]);
    REQUIRE_FALSE(row.has_value());
    CHECK_EQ(row.error().code, base::Code::unavailable);
  }
  CHECK_EQ(budget.count(io::Work::page_fetched), before);
  waits[3].unlink();  // one that is being read,
  waits[9].unlink();  // and one that waits for its turn
  const auto is_told = [&waits] {
    return std::count_if(waits.begin(), waits.end(), [](const TestRowWait& wait) { return wait.is_there; }) == 18;
  };
  CHECK(sim.run_until(is_told, std::chrono::seconds(10)));
  CHECK_FALSE(waits[3].is_there);
  CHECK_FALSE(waits[9].is_there);
  for (std::uint64_t id = 1; id <= waits.size(); ++id) {
    if (!waits[id - 1].is_there) continue;
    const auto row = member.backend().read_at_once(id, waits[id - 1]);  // though memory has lost it again
    REQUIRE(row.has_value());
    CHECK_EQ((*row)->front(), static_cast<char>('a' + id));
  }
}

TEST_CASE("a store that closes lets nobody wait for a row") {
  io::sim::Simulation sim(11);
  TestMember member(sim, {});
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 20; ++id) member.put(id, std::string(20'000, 'v'));
  REQUIRE(member.run_until_durable());
  member.close();
  REQUIRE(member.open());
  member.node().disk_faults().read.tail_per_million = 1'000'000;
  std::array<TestRowWait, 20> waits;
  for (std::uint64_t id = 1; id <= waits.size(); ++id) REQUIRE_FALSE(member.backend().read_at_once(id, waits[id - 1]).has_value());
  TestDone done;
  member.backend().close(done);
  REQUIRE(sim.run_until([&] { return done.result.has_value(); }, std::chrono::seconds(10)));
  for (std::uint64_t id = 1; id <= waits.size(); ++id) {
    CHECK(waits[id - 1].is_there);
    CHECK(member.backend().read_at_once(id, waits[id - 1]).has_value());
  }
  member.crash(io::sim::CrashKind::process_kill);
}

TEST_CASE("a view lives until its turn ends, though its batch has left the tail") {
  io::sim::Simulation sim(3);
  TestMember member(sim, {});
  REQUIRE(member.open());
  const std::string value(100'000, 'v');
  member.put(1, value);
  member.backend().want_durable();
  // Every turn reads the row twice; whatever happened in between, the first view is intact.
  for (int turn = 0; turn < 50 && sim.step(); ++turn) {
    const auto first = member.backend().read(Bucket::key, 1);
    const auto second = member.backend().read(Bucket::key, 1);
    REQUIRE(first.has_value());
    REQUIRE(second.has_value());
    CHECK(**first == value);
    CHECK(**second == value);
  }
  CHECK_EQ(member.backend().unmaterialised_bytes(), 0);
}

TEST_CASE("discarded rows leave the store and not the state") {
  io::sim::Simulation sim(4);
  TestMember member(sim, {});
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 100; ++id) member.put(id, "value " + std::to_string(id));
  REQUIRE(member.run_until_durable());
  const base::Hash128 state = member.backend().state();
  for (std::uint64_t id = 1; id <= 90; ++id) member.backend().discard(Bucket::key, id);
  CHECK_EQ(text_at(member.backend(), Bucket::key, 90), "none");
  CHECK(sim.run_until([&] { return member.backend().unmaterialised_bytes() == 0; }, 1s));
  CHECK(member.backend().state() == state);
  member.close();
  REQUIRE(member.open());  // the sum of the rows fits what is left
  CHECK_EQ(member.opened_rows.size(), 10);
  CHECK(member.backend().state() == state);
}

TEST_CASE("a request for durability is served, whatever the store is doing for an earlier one") {
  for (int steps = 0; steps < 20; ++steps) {
    CAPTURE(steps);
    io::sim::Simulation sim(5);
    TestMember member(sim, {});
    REQUIRE(member.open());
    member.put(1, "one");
    member.backend().want_durable();
    for (int step = 0; step < steps && member.mark().applied == base::LogIndex(0); ++step) sim.step();
    member.put(2, "two");
    member.backend().want_durable();
    sim.run_for(100ms);
    CHECK_EQ(member.mark().applied, base::LogIndex(2));
  }
}

TEST_CASE("the mark moves after some time, or when the log asks for it") {
  io::sim::Simulation sim(5);
  TestMember member(sim, {});
  REQUIRE(member.open());
  member.put(1, "one");
  sim.run_for(4s);
  CHECK_EQ(member.mark().applied, base::LogIndex(0));
  sim.run_for(2s);
  CHECK_EQ(member.mark().applied, base::LogIndex(1));
  member.put(2, "two");
  member.backend().want_durable();
  sim.run_for(100ms);
  CHECK_EQ(member.mark().applied, base::LogIndex(2));
  CHECK(member.backend().durable_mark() == member.mark());
  // Nothing new: nothing to do.
  const std::uint64_t turns = sim.turns().count();
  member.backend().want_durable();
  sim.run_for(10s);
  CHECK_EQ(sim.turns().count(), turns);
  // An entry without rows moves it as well.
  member.model.add_entry({});
  member.apply_next();
  REQUIRE(member.run_until_durable());
  CHECK_EQ(member.mark().applied, base::LogIndex(3));
}

TEST_CASE("batches close by bytes, by rows and by time") {
  io::sim::Simulation sim(6);
  BackendOptions options;
  options.batch_bytes = 10'000;
  options.batch_rows = 5;
  options.batch_delay = 20ms;
  TestMember member(sim, options);
  REQUIRE(member.open());
  // By rows: 23 entries are four full batches, and three rows that wait for their time.
  for (std::uint64_t id = 1; id <= 23; ++id) member.put(id, "x");
  CHECK(sim.run_until([&] { return member.rooms == 4; }, 15ms));
  CHECK_GT(member.backend().unmaterialised_bytes(), 0);
  CHECK(sim.run_until([&] { return member.rooms == 5; }, 1s));
  CHECK_EQ(member.backend().unmaterialised_bytes(), 0);
  member.put(24, std::string(20'000, 'y'));  // by bytes
  CHECK(sim.run_until([&] { return member.rooms == 6; }, 15ms));
}

TEST_CASE("the size of -wal stays below its bound") {
  io::sim::Simulation sim(7);
  BackendOptions options;
  options.wal_bytes_max = 2U << 20U;
  options.batch_bytes = 128U << 10U;
  options.checkpoint_delay = 1h;
  TestMember member(sim, options);
  REQUIRE(member.open());
  std::uint64_t largest = 0;
  for (std::uint64_t id = 1; id <= 400; ++id) {
    member.put(id, std::string(40'000, static_cast<char>('a' + id % 26)));
    sim.run_until([&] { return member.backend().unmaterialised_bytes() < (1U << 20U); }, 10s);
    const auto wal = member.disk().open_page_file("store-1/db-wal", io::Open::existing);
    REQUIRE(wal.has_value());
    largest = std::max(largest, *(*wal)->size());
  }
  CHECK_LE(largest, options.wal_bytes_max);
  CHECK_GE(largest, options.wal_bytes_max / 2);
  CHECK_GT(member.mark().applied, base::LogIndex(0));  // checkpoints came from the bound alone
}

TEST_CASE("free pages return to the disk bit by bit") {
  io::sim::Simulation sim(8);
  TestMember member(sim, {});
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 500; ++id) member.put(id, std::string(40'000, 'x'));
  REQUIRE(member.run_until_durable());
  const std::uint64_t full = member.backend().size_bytes();
  CHECK_EQ(full, member.backend().size_in_use_bytes());
  for (std::uint64_t id = 1; id <= 450; ++id) member.backend().discard(Bucket::key, id);
  CHECK(sim.run_until([&] { return member.backend().unmaterialised_bytes() == 0; }, 5s));
  CHECK_LT(member.backend().size_in_use_bytes(), full / 5);
  sim.run_for(60s);
  CHECK_LT(member.backend().size_bytes(), full / 2);
  CHECK_EQ(member.file("store-1/db").size(), member.backend().size_bytes());
  member.close();
  REQUIRE(member.open());
  CHECK_EQ(member.opened_rows.size(), 50);
}

TEST_CASE("free pages stay in the file while new rows are about to fill them") {
  io::sim::Simulation sim(8);
  TestMember member(sim, {});
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 500; ++id) member.put(id, std::string(40'000, 'x'));
  REQUIRE(member.run_until_durable());
  const std::uint64_t full = member.backend().size_bytes();
  for (std::uint64_t id = 1; id <= 450; ++id) member.backend().discard(Bucket::key, id);
  for (std::uint64_t id = 501; id <= 560; ++id) {
    member.put(id, std::string(40'000, 'x'));
    sim.run_for(500ms);
  }
  CHECK_EQ(member.backend().size_bytes(), full);
  sim.run_for(60s);
  CHECK_LT(member.backend().size_bytes(), full * 2 / 3);
}

TEST_CASE("a full disk holds batches back and loses nothing") {
  io::sim::Simulation sim(9);
  TestMember member(sim, {});
  REQUIRE(member.open());
  member.put(1, "before");
  REQUIRE(member.run_until_durable());
  member.node().disk_faults().is_full = true;
  member.node().observation().keeps_log = true;
  for (std::uint64_t id = 2; id <= 50; ++id) member.put(id, std::string(10'000, 'x'));
  member.backend().want_durable();
  sim.run_for(10s);
  CHECK_FALSE(member.failed);
  CHECK_EQ(text_at(member.backend(), Bucket::key, 2), std::string(10'000, 'x'));
  CHECK_LT(member.mark().applied, base::LogIndex(50));
  CHECK_EQ(member.node().observation().log.size(), 1);  // the operator hears of it once
  member.node().disk_faults().is_full = false;
  CHECK(sim.run_until([&] { return member.mark().applied == base::LogIndex(50); }, 10s));
  member.close();
  REQUIRE(member.open());
  CHECK(same_rows(member.opened_rows, member.rows()));
}

TEST_CASE("new data is refused while there is room for what ends the shortage, and taken again behind that") {
  io::sim::Simulation sim(11);
  BackendOptions options;
  options.batch_bytes = 100'000;
  options.wal_bytes_max = 1U << 20U;
  options.vacuum_pages = 4;
  options.free_bytes_min = 200'000;
  TestMember member(sim, options);
  member.node().disk_faults().capacity_bytes = 4U << 20U;
  REQUIRE(member.open());
  std::uint64_t count = 0;
  while (member.backend().has_room_for(10'000)) {
    member.put(++count, std::string(10'000, 'x'));
    if (count % 8 == 0) sim.run_for(20ms);
    REQUIRE_LT(count, 1000);
  }
  CHECK_GT(count, 100);
  sim.run_for(3s);
  CHECK_EQ(sim.counters()[io::sim::FaultKind::disk_no_space], 0);  // in time
  CHECK(member.backend().is_tight());
  member.crash(io::sim::CrashKind::power_loss);
  REQUIRE(member.open());
  member.apply_all();
  CHECK_FALSE(member.backend().has_room_for(1'000'000));
  for (std::uint64_t id = 1; id < count; ++id) member.backend().discard(Bucket::key, id);
  CHECK(sim.run_until([&] { return member.backend().has_room_for(1'000'000); }, 60s));
  CHECK_FALSE(member.failed);
  CHECK_EQ(sim.counters()[io::sim::FaultKind::disk_no_space], 0);
  member.close();
}

TEST_CASE("a store that was filled to the last byte opens, and takes what makes room as soon as there is a little") {
  io::sim::Simulation sim(12);
  BackendOptions options;
  options.batch_bytes = 100'000;
  options.wal_bytes_max = 1U << 20U;
  TestMember member(sim, options);
  member.node().disk_faults().capacity_bytes = 3U << 20U;
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 400; ++id) member.put(id, std::string(10'000, 'x'));  // whatever it says
  sim.run_for(10s);
  CHECK_GT(sim.counters()[io::sim::FaultKind::disk_no_space], 0);
  CHECK_FALSE(member.failed);
  member.crash(io::sim::CrashKind::power_loss);
  REQUIRE(member.open(member.mark().applied.next()));
  CHECK(testing::same_rows(member.opened_rows, member.model.at(member.applied())));
  member.node().disk_faults().capacity_bytes += 1U << 20U;
  for (std::uint64_t id = 1; id <= member.applied(); ++id) member.backend().discard(Bucket::key, id);
  member.apply_all();
  CHECK(sim.run_until([&] { return member.backend().unmaterialised_bytes() == 0; }, 60s));
  CHECK_FALSE(member.failed);
  member.close();
}

TEST_CASE("rows that are gone need no room in the file: a full disk gets better by a compaction alone") {
  io::sim::Simulation sim(13);
  BackendOptions options;
  options.batch_bytes = 100'000;
  options.wal_bytes_max = 16U << 20U;
  options.vacuum_pages = 64;
  options.checkpoint_delay = std::chrono::hours(1);  // all of it is in -wal alone
  TestMember member(sim, options);
  REQUIRE(member.open());
  for (std::uint64_t id = 1; id <= 300; ++id) member.put(id, std::string(10'000, 'x'));
  sim.run_for(2s);
  const std::uint64_t taken = member.file("store-1/db").size() + member.file("store-1/db-wal").size();
  CHECK_GT(taken, 3'000'000);
  member.node().disk_faults().capacity_bytes = taken + 1'200'000;
  member.backend().want_durable();
  sim.run_for(1s);
  CHECK_FALSE(member.backend().has_room_for(1'000'000));
  CHECK_EQ(member.file("store-1/db").size(), 9 * 8192);  // it would not have been whole
  CHECK_EQ(member.mark().applied, base::LogIndex(300));
  for (std::uint64_t id = 1; id < 300; ++id) member.backend().discard(Bucket::key, id);
  member.backend().want_durable();
  CHECK(sim.run_until([&] { return member.file("store-1/db-wal").size() < 1'000'000; }, 60s));
  CHECK_LT(member.backend().size_bytes(), 1'500'000);
  CHECK_FALSE(member.failed);
  CHECK_EQ(sim.counters()[io::sim::FaultKind::disk_no_space], 0);
  member.close();
}

TEST_CASE("a store whose -wal is gone opens as soon as a full disk has room for that file, or is closed") {
  io::sim::Simulation sim(14);
  TestMember member(sim, {});
  REQUIRE(member.open());
  member.put(1, "one");
  REQUIRE(member.run_until_durable());
  member.crash(io::sim::CrashKind::process_kill);
  REQUIRE(member.disk().remove("store-1/db-wal"));
  member.node().disk_faults().is_full = true;
  {
    Backend waiting(member.node().world(), {});
    testing::TestRows rows;
    testing::TestDone opened;
    testing::TestDone closed;
    waiting.open(member.mark(), base::LogIndex(2), rows, member, opened);
    sim.run_for(2s);
    CHECK_FALSE(opened.result.has_value());
    waiting.close(closed);
    sim.run_for(1s);
    REQUIRE(opened.result.has_value());
    CHECK_EQ(opened.result->error().code, base::Code::no_space);
    CHECK(closed.result.has_value());
  }
  sim.after(3s, [&] { member.node().disk_faults().is_full = false; });
  REQUIRE(member.open(base::LogIndex(2)));
  CHECK_EQ(member.opened_rows.size(), 1);
  member.close();
}

TEST_CASE("a store that a crash has lost before its first checkpoint is created as soon as a full disk has space") {
  io::sim::Simulation sim(15);
  TestMember member(sim, {});
  member.node().disk_faults().is_full = true;
  sim.after(3s, [&] { member.node().disk_faults().is_full = false; });
  REQUIRE(member.open());
  member.put(1, "one");
  CHECK(member.run_until_durable());
  member.close();
}

TEST_CASE("without a free descriptor a store opens later, and a snapshot is taken another time") {
  io::sim::Simulation sim(13);
  TestMember member(sim, {});
  REQUIRE(member.open());
  member.put(1, "one");
  REQUIRE(member.run_until_durable());
  member.crash(io::sim::CrashKind::process_kill);
  member.node().faults().no_descriptors_until = member.node().host().now() + 3s;
  REQUIRE(member.open());
  member.node().faults().no_descriptors_until = member.node().host().now() + 3s;
  const auto refused = member.backend().take_snapshot();
  REQUIRE_FALSE(refused.has_value());
  CHECK_EQ(refused.error().code, base::Code::overloaded);
  sim.run_for(4s);
  CHECK(member.backend().take_snapshot().has_value());
  CHECK_FALSE(member.failed);
  member.close();
}

TEST_CASE("a failed sync is final, though the next one would succeed") {
  io::sim::Simulation sim(10);
  TestMember member(sim, {});
  REQUIRE(member.open());
  member.put(1, "one");
  REQUIRE(member.run_until_durable());
  member.put(2, "two");
  member.node().disk_faults().sync_error_per_million = 1'000'000;
  CHECK_FALSE(member.run_until_durable());
  member.node().disk_faults().sync_error_per_million = 0;
  REQUIRE(member.failed.has_value());
  CHECK_EQ(member.failed->code, base::Code::io);
  CHECK(member.failed->detail.find("store-1/db") != std::string::npos);
  // Reads fail as well: what they would see may not be what the disk has.
  sim.run_for(10ms);
  const auto read = member.backend().read(Bucket::key, 1);
  CHECK_FALSE(read.has_value());
  member.put(3, "three");
  sim.run_for(30s);
  CHECK_EQ(member.mark().applied, base::LogIndex(1));
  member.crash(io::sim::CrashKind::power_loss);
  REQUIRE(member.open());
  CHECK(same_rows(member.opened_rows, member.model.at(member.applied())));
}

TEST_CASE("an error of the disk is final") {
  io::sim::Simulation sim(11);
  TestMember member(sim, {});
  REQUIRE(member.open());
  member.node().disk_faults().write_error_per_million = 1'000'000;
  member.put(1, "one");
  CHECK(sim.run_until([&] { return member.failed.has_value(); }, 1s));
  CHECK_EQ(member.failed->code, base::Code::io);
  member.node().disk_faults().write_error_per_million = 0;
  member.put(2, "two");
  sim.run_for(30s);
  CHECK_EQ(member.rooms, 0);
}

TEST_CASE("a backend can be closed and destroyed at every stage") {
  for (int steps = 0; steps < 40; ++steps) {
    CAPTURE(steps);
    io::sim::Simulation sim(12);
    BackendOptions options;
    options.batch_rows = 4;
    TestMember member(sim, options);
    REQUIRE(member.open());
    for (std::uint64_t id = 1; id <= 30; ++id) member.put(id, std::string(30'000, 'x'));
    member.backend().want_durable();
    for (int i = 0; i < steps; ++i) sim.step();
    member.close();
    REQUIRE(member.open());
    CHECK(same_rows(member.opened_rows, member.model.at(member.applied())));
  }
}

TEST_CASE("two runs of one seed are the same run, and leave the same files") {
  struct Outcome {
    base::Hash128 digest;
    std::string main, wal;
  };
  const auto run = [] {
    io::sim::Simulation sim(13);
    BackendOptions options;
    options.wal_bytes_max = 1U << 20U;
    options.batch_bytes = 64U << 10U;
    TestMember member(sim, options);
    REQUIRE(member.open());
    for (std::uint64_t id = 1; id <= 300; ++id) {
      member.put(id, std::string(id * 37 % 20'000, 'd'));
      if (id % 3 == 0) sim.step();
      if (id % 50 == 0) REQUIRE(member.run_until_durable());
      if (id % 120 == 0) {
        member.crash(io::sim::CrashKind::power_loss);
        REQUIRE(member.open());
        member.apply_all();
      }
    }
    member.close();
    return Outcome{sim.digest(), member.file("store-1/db"), member.file("store-1/db-wal")};
  };
  const Outcome one = run();
  const Outcome other = run();
  CHECK(one.digest == other.digest);
  CHECK(one.main == other.main);
  CHECK(one.wal == other.wal);
}

}  // namespace sqlite
