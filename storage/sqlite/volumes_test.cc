#include "storage/sqlite/volumes.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

#include "core/base/crc32c.h"
#include "storage/sqlite/snapshot_format.h"
#include "storage/sqlite/test_member.h"
#include "storage/sqlite/test_snapshot.h"

namespace sqlite {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kBulkyRows = 200;
constexpr std::uint64_t kBulkBytes = 1000;

std::string bulky_value(std::uint64_t id) { return "<" + std::string(kBulkBytes, static_cast<char>('a' + id % 26)) + ">"; }

BackendOptions small_volumes() {
  BackendOptions options;
  options.bulk_of = [](std::string_view value) { return value.substr(1, value.size() - 2); };
  options.batch_rows = 10;
  options.volume_bytes = 20 * kBulkBytes;
  return options;
}

std::uint64_t volume_bytes_in(io::Disk& disk, const std::string& directory) {
  const std::vector<std::string> names = disk.list(directory).value();
  std::uint64_t bytes = 0;
  for (const std::string& name : names) {
    if (volume_number(name))
      bytes += disk.open_page_file(std::string(directory).append("/").append(name), io::Open::existing).value()->size().value();
  }
  return bytes;
}

// Ten full volumes: the first has rows 1 to 20.
struct Bulky final : ShrinkWait {
  explicit Bulky(BackendOptions options = small_volumes(), bool uses_volumes = true) : member(sim, std::move(options)) {
    REQUIRE(member.open());
    if (uses_volumes) member.backend().use_volumes();
    for (std::uint64_t id = 1; id <= kBulkyRows; ++id) member.put(id, bulky_value(id));
    REQUIRE(member.run_until_durable());
  }
  void on_shrunk() override { has_shrunk = true; }

  std::uint64_t volume_bytes() { return volume_bytes_in(member.disk(), "store-1"); }
  char format_version() { return member.file("store-1/db")[63]; }
  // Discards the rows whose IDs are no multiple of `kept`, or are one of `-kept`.
  void discard(int kept) {
    for (std::uint64_t id = 1; id <= kBulkyRows; ++id) {
      if ((id % static_cast<std::uint64_t>(std::abs(kept)) == 0) == (kept < 0)) member.backend().discard(Bucket::key, id);
    }
  }
  void check_reads(std::uint64_t every) {
    for (std::uint64_t id = every; id <= kBulkyRows; id += every) CHECK(member.backend().read(Bucket::key, id).value() == bulky_value(id));
  }
  base::Status reopen() {
    member.crash(io::sim::CrashKind::power_loss);
    return member.open();
  }

  io::sim::Simulation sim{1};
  testing::TestMember member;
  bool has_shrunk = false;
};

// A stopped member whose `db-wal` has three commits. The second has lost its first frame, and the third has a volume.
struct LostFrame {
  explicit LostFrame(const std::string& first_value = "<kept>") : member(sim, small_volumes()) {
    member.options().checkpoint_delay = 1h;
    REQUIRE(member.open());
    const std::string first_wal = commit(1, first_value);
    second_wal = commit(2, "<lost and written again>");
    member.backend().use_volumes();
    commit(3, bulky_value(3));
    member.crash(io::sim::CrashKind::process_kill);
    member.overwrite("store-1/db-wal", first_wal.size(), std::string(512, '\0'));
    REQUIRE(member.disk().open_page_file("store-1/db-wal", io::Open::existing).value()->sync());
    sim.run_for(1s);  // both calls take simulated time, and an earlier crash would undo them
  }

  // Returns `db-wal` after the commit.
  std::string commit(std::uint64_t id, const std::string& value) {
    member.put(id, value);
    sim.run_for(1s);
    return member.file("store-1/db-wal");
  }
  // Starts the member and applies the second entry again.
  void write_frame_again() {
    REQUIRE(member.open());
    REQUIRE_EQ(member.applied(), 1);
    member.apply_next();
    sim.run_for(1s);
    REQUIRE(member.file("store-1/db-wal").starts_with(second_wal));
  }
  std::uint64_t applied_after_restart() {
    member.crash(io::sim::CrashKind::process_kill);
    REQUIRE(member.open());
    return member.applied();
  }

  io::sim::Simulation sim{1};
  testing::TestMember member;
  std::string second_wal;
};

}  // namespace

TEST_CASE("a store keeps the older format until it may use volumes") {
  Bulky test(small_volumes(), false);
  CHECK_EQ(test.volume_bytes(), 0);
  CHECK_EQ(test.format_version(), 2);
  test.member.backend().use_volumes();
  test.member.put(kBulkyRows + 1, "<small>");
  REQUIRE(test.member.run_until_durable());
  CHECK_EQ(test.format_version(), 2);
  test.member.put(kBulkyRows + 2, bulky_value(0));
  REQUIRE(test.member.run_until_durable());
  CHECK_EQ(test.volume_bytes(), kBulkBytes);
  CHECK_EQ(test.format_version(), 3);
  REQUIRE(test.reopen());
  CHECK(testing::same_rows(test.member.opened_rows, test.member.rows()));
}

TEST_CASE("a start without bulks shows each row's outline, size and CRC") {
  struct Outlines final : RowVisitor {
    void on_row(const RowView& row) override {
      base::Crc32c crc;
      crc.add(bulky_value(++count));
      CHECK_EQ(row.value, "<>");
      CHECK_EQ(row.omitted_bytes, kBulkBytes);
      CHECK_EQ(row.whole_crc, crc.value());
    }
    std::uint64_t count = 0;
  } outlines;
  Bulky test;
  test.member.close();
  test.member.flip_bit("store-1/volume-1", 0);  // it is not read
  test.member.options().opens_with_bulks = false;
  Backend backend(test.member.node().world(), test.member.options());
  testing::TestDone done;
  backend.open(test.member.mark(), base::LogIndex(1), outlines, test.member, done);
  REQUIRE(test.sim.run_until([&] { return done.result.has_value(); }, 1h));
  CHECK(done.result.value_or(base::fail(base::Code::io, "")).has_value());
  CHECK_EQ(outlines.count, kBulkyRows);
  test.member.node().crash(io::sim::CrashKind::process_kill);
}

TEST_CASE("a damaged value is never returned, and the scrub finds it") {
  BackendOptions options = small_volumes();
  options.scrub_bytes = 4 * kPageBytes;
  Bulky test(options);
  REQUIRE(test.member.node().rot_at("store-1/volume-2", 5 * kBulkBytes + 7, 1));
  const auto read = test.member.backend().read(Bucket::key, 26);
  REQUIRE_FALSE(read);
  CHECK_EQ(read.error().detail, "store-1/volume-2: the value at offset 5000 does not match its checksum");
  CHECK(test.member.backend().read(Bucket::key, 27).value() == bulky_value(27));
  REQUIRE(test.sim.run_until([&] { return test.member.failed.has_value(); }, 20s));
  CHECK_EQ(test.member.failed.value_or(base::Error{}).detail, read.error().detail);
}

TEST_CASE("a start refuses a store whose volume is missing or truncated") {
  for (const bool is_missing : {true, false}) {
    Bulky test;
    test.member.close();
    if (is_missing) REQUIRE(test.member.disk().remove("store-1/volume-3"));
    else test.member.truncate("store-1/volume-3", 20 * kBulkBytes - 1);
    test.member.options().opens_with_bulks = false;
    const base::Status opened = test.member.open();
    REQUIRE_FALSE(opened);
    CHECK_EQ(opened.error().code, base::Code::damaged);
    CHECK(opened.error().detail.starts_with(is_missing ? "store-1/volume-3: the file is missing"
                                                       : "store-1/volume-3: the file is truncated"));
  }
}

TEST_CASE("a commit behind a lost frame stays lost when that frame is written again") {
  LostFrame test;
  test.write_frame_again();
  SUBCASE("its volume remains") {}
  SUBCASE("its volume is deleted") {
    REQUIRE(test.member.run_until_durable());
    REQUIRE_EQ(volume_bytes_in(test.member.disk(), "store-1"), 0);
  }
  CHECK_EQ(test.applied_after_restart(), 2);
}

TEST_CASE("a commit behind a lost frame stays lost in a db-wal that a start copies in several pieces") {
  LostFrame test(std::string(3U << 19U, 'x'));
  REQUIRE_GT(test.second_wal.size(), 3U << 19U);
  test.write_frame_again();
  CHECK_EQ(test.applied_after_restart(), 2);
}

TEST_CASE("a commit behind a lost frame stays lost when the next start crashes") {
  constexpr int kSteps = 50;
  LostFrame undisturbed;
  const io::sim::VirtualTime begin = undisturbed.sim.now();
  REQUIRE(undisturbed.member.open());
  const base::Duration step = (undisturbed.sim.now() - begin) / kSteps;

  for (const auto kind : {io::sim::CrashKind::process_kill, io::sim::CrashKind::power_loss}) {
    for (int steps = 0; steps <= kSteps + 1; ++steps) {
      CAPTURE(kind);
      CAPTURE(steps);
      LostFrame test;
      test.member.crash_while_opening(steps * step, kind);
      test.write_frame_again();
      CHECK_EQ(test.applied_after_restart(), 2);
    }
  }
}

TEST_CASE("volumes that are mostly garbage are cleaned and deleted") {
  Bulky test;
  const std::uint64_t in_use = test.member.backend().size_in_use_bytes();
  test.discard(4);
  test.sim.run_for(30s);
  CHECK_LE(test.member.backend().size_in_use_bytes(), in_use - 150 * kBulkBytes);
  CHECK_EQ(test.volume_bytes(), (45 + 20) * kBulkBytes);  // the last volume is still open for appends
  test.check_reads(4);
  REQUIRE(test.reopen());
  CHECK_EQ(test.member.opened_rows.size(), 50);
}

TEST_CASE("a little garbage stays until the store is asked to shrink") {
  Bulky test;
  test.discard(-10);
  test.sim.run_for(30s);
  CHECK_EQ(test.volume_bytes(), kBulkyRows * kBulkBytes);
  test.member.backend().shrink(test);
  REQUIRE(test.sim.run_until([&] { return test.has_shrunk; }, 10s));
  CHECK_EQ(test.volume_bytes(), 180 * kBulkBytes);
  CHECK_EQ(test.member.backend().size_bytes(), test.member.backend().size_in_use_bytes());
}

TEST_CASE("on a full disk a store shrinks in steps that fit into its -wal") {
  Bulky test({}, false);
  for (std::uint64_t id = 1; id <= kBulkyRows / 2; ++id) test.member.backend().discard(Bucket::key, id);
  REQUIRE(test.member.run_until_durable());
  test.sim.run_for(30s);
  test.member.close();
  test.member.truncate("store-1/db-wal", 0);
  test.member.truncate("store-1/db-wal", kWalHeaderBytes + 8 * kWalFrameBytes);
  REQUIRE(test.member.open());
  const std::size_t before = test.member.file("store-1/db").size();
  test.member.node().disk_faults().is_full = true;
  test.member.backend().shrink(test);
  REQUIRE(test.sim.run_until([&] { return test.has_shrunk; }, 10s));
  CHECK_LE(test.member.file("store-1/db").size(), before - 10 * kPageBytes);
  CHECK_EQ(test.member.backend().size_bytes(), test.member.backend().size_in_use_bytes());
}

TEST_CASE("replacing or erasing a row frees its bulk") {
  Bulky test;
  for (std::uint64_t id = 1; id <= kBulkyRows; ++id) {
    test.member.model.add_entry({{Row{Bucket::key, id, 1, 0, "<small>"}, id % 2 == 0}});
    test.member.apply_next();
  }
  REQUIRE(test.member.run_until_durable());
  CHECK_EQ(test.volume_bytes(), 0);
}

TEST_CASE("a snapshot keeps its volumes, and its receiver uses volumes only if the sender does") {
  for (const bool uses_volumes : {true, false}) {
    Bulky test(small_volumes(), uses_volumes);
    std::unique_ptr<Snapshot> snapshot = test.member.backend().take_snapshot().value();
    test.discard(-1);
    test.sim.run_for(30s);
    const std::vector<std::string> pieces = testing::read_all(*snapshot, 30'000);
    snapshot.reset();
    test.sim.run_for(30s);
    CHECK_EQ(test.volume_bytes(), 0);

    testing::TestReceiver receiver(test.sim, small_volumes());
    const base::StoreMark mark{base::StoreGeneration(2), base::LogIndex(kBulkyRows)};
    REQUIRE(receiver.receive(mark, pieces));
    receiver.crash(io::sim::CrashKind::power_loss);
    CHECK_EQ(volume_bytes_in(receiver.node().world().disk, "store-2"), uses_volumes ? kBulkyRows * kBulkBytes : 0);
    CHECK(testing::same_rows(testing::Opened(test.sim, receiver.node(), mark).rows, test.member.rows()));
  }
}

TEST_CASE("a store that refuses data aborts snapshots that keep its garbage, cleans its volumes, and takes data again") {
  BackendOptions options = small_volumes();
  options.free_bytes_min = 100'000;
  options.batch_bytes = 50'000;
  Bulky test(options);
  std::uint64_t& capacity = test.member.node().disk_faults().capacity_bytes;
  capacity = std::uint64_t{1} << 40U;
  capacity -= *test.member.disk().free_bytes() - 2'000'000;
  std::uint64_t last = kBulkyRows;
  for (; test.member.backend().has_room_for(kBulkBytes); test.sim.run_for(10ms)) {
    ++last;
    test.member.put(last, bulky_value(last));
  }
  const std::unique_ptr<Snapshot> stalled = test.member.backend().take_snapshot().value();
  for (std::uint64_t id = 1; id <= last; ++id) {
    if (id <= 20 || id % 3 == 0) test.member.backend().discard(Bucket::key, id);
  }
  CHECK(test.sim.run_until([&] { return test.member.backend().has_room_for(100 * kBulkBytes); }, 60s));
  CHECK_FALSE(test.member.failed);
}

TEST_CASE("a reference that is cut short or out of range is damage") {
  std::string stored;
  append_reference(stored, {{1, 2}, 3, 4, 5, 6, "head", ""});
  CHECK_EQ(parse_reference({.value = stored}).value().head, "head");
  for (std::size_t size = 0; size < stored.size(); ++size)
    CHECK_FALSE(parse_reference({.value = std::string_view(stored).substr(0, size)}));
  stored.clear();
  append_reference(stored, {{1, 2}, 3, 4, 5, kRowValueBytesMax + 1, "", ""});
  CHECK_FALSE(parse_reference({.value = stored}));
  for (const char* const name : {"volume-", "volume-0", "volume-01", "volume-1.bak", "db"}) CHECK_FALSE(volume_number(name));
}

}  // namespace sqlite
