// What only looks like damage must not cost a member its store, and a sector that cannot be read is damage.
#include <doctest/doctest.h>

#include <chrono>
#include <string>

#include "storage/sqlite/connection.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/test_member.h"
#include "storage/sqlite/vfs.h"

namespace sqlite {

using namespace std::chrono_literals;

namespace {

// A durable store whose even rows are in a volume. Its `-wal` still has a copy of page 1.
struct MixedStore {
  static constexpr std::uint64_t kRows = 100;
  static std::string value_of(std::uint64_t id) { return std::string(id % 2 == 0 ? 1000 : 400, static_cast<char>('a' + id % 26)); }

  explicit MixedStore(std::uint64_t seed = 1) : sim(seed), member(sim, {}) {
    member.options().scrub_bytes = 4 * kPageBytes;
    member.options().scrub_rest = 1s;
    member.options().opens_with_bulks = false;
    REQUIRE(member.open());
    member.backend().use_volumes();
    for (std::uint64_t id = 1; id <= kRows; ++id) member.put(id, value_of(id));
    REQUIRE(member.run_until_durable());
  }
  void check_rows() {
    for (std::uint64_t id = 1; id <= kRows; ++id) {
      const auto row = member.backend().read(Bucket::key, id);
      REQUIRE_MESSAGE(row, row.error().detail);
      CHECK(*row == value_of(id));
    }
  }

  io::sim::Simulation sim;
  testing::TestMember member;
};

}  // namespace

TEST_CASE("a store opens whatever a torn write has left in the changing fields of its header") {
  constexpr std::uint64_t kLargestRootPageOffset = 52;
  MixedStore test;
  test.member.close();
  const std::string whole = test.member.file("store-1/db");
  for (const std::uint64_t field : {std::uint64_t{kFormatVersionOffset}, kLargestRootPageOffset}) {
    for (const char torn : {'\0', '\4', '\xff'}) {
      CAPTURE(field);
      test.member.overwrite("store-1/db", field + 3, std::string(1, torn));
      REQUIRE(test.member.open());
      test.check_rows();
      test.member.close();
      test.member.overwrite("store-1/db", 0, whole);
    }
  }
}

TEST_CASE("a newer format version is refused even while only -wal has it") {
  MixedStore test;
  test.member.close();
  {
    Store store(test.member.disk(), test.member.node().world().random, "store-1", base::StoreGeneration(1));
    const Call call(store, "test", 0);
    const std::string raise = "PRAGMA user_version=" + std::to_string(kFormatVersion + 1);
    REQUIRE(Connection::open(store, "db", Access::write, 1U << 20U).value().run(raise.c_str()));
  }
  const base::Status opened = test.member.open();
  REQUIRE_FALSE(opened);
  CHECK_EQ(opened.error().code, base::Code::invalid);
}

TEST_CASE("misreads harm neither a start, nor reads, checkpoints and the scrub") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    MixedStore test(seed);
    test.member.node().disk_faults().misread_per_million = 500'000;
    for (std::uint64_t round = 1; round <= 3; ++round) {
      test.member.put(MixedStore::kRows + round, "small");
      test.sim.run_for(1s);  // it is in `-wal` only
      test.member.crash(io::sim::CrashKind::process_kill);
      test.member.node().disk_faults().is_full = round == 2;  // `-wal` is then trimmed, and rewritten in place
      const base::Status opened = test.member.open();
      REQUIRE_MESSAGE(opened, opened.error().detail);
      test.member.node().disk_faults().is_full = false;
      REQUIRE_EQ(test.member.applied(), MixedStore::kRows + round);
      test.check_rows();
      REQUIRE(test.member.run_until_durable());
      test.sim.run_for(3s);
      REQUIRE_FALSE(test.member.failed);
    }
  }
}

TEST_CASE("a sector that cannot be read is damage") {
  MixedStore test;
  SUBCASE("in a volume, for a read and for the scrub") {
    REQUIRE(test.member.node().make_unreadable("store-1/volume-1", 0));
    const auto row = test.member.backend().read(Bucket::key, 2);
    REQUIRE_FALSE(row);
    CHECK_EQ(row.error().code, base::Code::damaged);
  }
  SUBCASE("in the database, for the scrub") { REQUIRE(test.member.node().make_unreadable("store-1/db", 9 * kPageBytes)); }
  SUBCASE("in -wal, for a start") {
    test.member.close();
    REQUIRE(test.member.node().make_unreadable("store-1/db-wal", kPageBytes));
    const base::Status opened = test.member.open();
    REQUIRE_FALSE(opened);
    test.member.failed = opened.error();
  }
  REQUIRE(test.sim.run_until([&] { return test.member.failed.has_value(); }, 20s));
  CHECK_EQ(test.member.failed.value_or(base::Error{}).code, base::Code::damaged);
}

}  // namespace sqlite
