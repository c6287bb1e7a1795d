#include "storage/sqlite/scrub.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <utility>

#include "storage/sqlite/test_member.h"

namespace sqlite {

using namespace std::chrono_literals;
using testing::TestMember;

namespace {

BackendOptions quick() {
  BackendOptions options;
  options.scrub_bytes = 4 * kPageBytes;
  options.scrub_delay = 100ms;
  options.scrub_rest = 1s;
  return options;
}

// A store of some hundred pages, all of them in the database file.
struct Scrubbed {
  explicit Scrubbed(BackendOptions options = quick()) : sim(1), member(sim, std::move(options)) {
    REQUIRE(member.open());
    for (std::uint64_t id = 1; id <= 500; ++id) member.put(id, std::string(2'000, static_cast<char>('a' + id % 26)));
    REQUIRE(member.run_until_durable());
    sim.run_for(10s);
    REQUIRE_FALSE(member.failed);
  }
  bool finds(base::Duration within) {
    return sim.run_until([&] { return member.failed.has_value(); }, within);
  }
  std::uint64_t pages() { return member.file("store-1/db").size() / kPageBytes; }

  io::sim::Simulation sim;
  TestMember member;
};

}  // namespace

TEST_CASE("a bit that changes in any page of an idle store is found in one pass") {
  const std::uint64_t pages = Scrubbed().pages();
  REQUIRE_GT(pages, 100);
  for (const std::uint64_t page : {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{57}, pages - 1}) {
    for (const std::uint64_t offset : {std::uint64_t{16}, std::uint64_t{4'000}, kPageBytes - 1}) {
      CAPTURE(page);
      CAPTURE(offset);
      Scrubbed test;
      REQUIRE(test.member.node().rot_at("store-1/db", page * kPageBytes + offset, 3));
      REQUIRE(test.finds(std::chrono::milliseconds(100) * static_cast<int>(pages / 4 + 2) + 2s));
      CHECK_EQ(test.member.failed->code, base::Code::damaged);
      CHECK(test.member.failed->detail.find("page " + std::to_string(page + 1) + " does not match its checksum") != std::string::npos);
    }
  }
}

TEST_CASE("a page that has been rewritten is not reported as damaged") {
  Scrubbed test;
  // The only row of its table has a page to itself, which each change writes; and what is committed stays in -wal for a while.
  const std::string marker = "the only row of its table";
  test.member.put(1, marker, Bucket::lease);
  REQUIRE(test.member.run_until_durable());
  for (int i = 0; i < 10; ++i) {
    test.member.put(1, marker + std::to_string(i), Bucket::lease);
    REQUIRE(test.sim.run_until([&] { return test.member.backend().unmaterialised_bytes() == 0; }, 1s));
    const std::size_t offset = test.member.file("store-1/db").find(marker);
    REQUIRE_NE(offset, std::string::npos);
    REQUIRE(test.member.node().rot_at("store-1/db", offset, 3));
    REQUIRE_FALSE(test.finds(20s));
  }
}

TEST_CASE("a busy store is never reported as damaged, whenever it crashes and however long it is read") {
  io::sim::Simulation sim(3);
  BackendOptions options = quick();
  options.wal_bytes_max = 40 * kWalFrameBytes;
  options.scrub_delay = 7ms;
  options.scrub_rest = 20ms;
  options.vacuum_pages = 5;
  TestMember member(sim, std::move(options));
  REQUIRE(member.open());
  std::uint64_t id = 0;
  for (int round = 0; round < 30; ++round) {
    for (int i = 0; i < 60; ++i) {
      ++id;
      member.put(id, std::string(500 + id % 3'000, 'x'));
      if (i % 5 == 0 && id > 40) member.backend().discard(Bucket::key, id - 40);
      sim.run_for(std::chrono::milliseconds(id % 23));
    }
    REQUIRE_FALSE(member.failed);
    if (round % 3 != 0) continue;
    const bool is_power_loss = round % 2 == 0;
    member.crash(is_power_loss ? io::sim::CrashKind::power_loss : io::sim::CrashKind::process_kill);
    REQUIRE(member.open());
    member.apply_all();
    id = member.applied();
  }
}

TEST_CASE("a transient read error is not reported as damage") {
  Scrubbed test;
  for (int i = 0; i < 20; ++i) {
    test.member.node().disk_faults().read_error_per_million = 1'000'000;
    test.sim.run_for(150ms);
    test.member.node().disk_faults().read_error_per_million = 0;
    CHECK_FALSE(test.finds(1s));
  }
  test.member.node().disk_faults().read_error_per_million = 1'000'000;
  REQUIRE(test.finds(5s));
  CHECK_EQ(test.member.failed->code, base::Code::io);
}

}  // namespace sqlite
