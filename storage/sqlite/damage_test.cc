// One bad bit must not turn time back: damage is found out, at start or when the page is read.
#include <doctest/doctest.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <string>

#include "storage/sqlite/page.h"
#include "storage/sqlite/test_member.h"

namespace sqlite {

using namespace std::chrono_literals;
using testing::same_rows;
using testing::TestMember;

namespace {

constexpr std::uint64_t kFrameBytes = kPageBytes + 24;

// Twenty batches in `-wal`, all of them durable, copied into the database file, and the backend closed.
struct Full {
  explicit Full(std::uint64_t seed) : sim(seed), member(sim, {}) {
    REQUIRE(member.open());
    for (std::uint64_t id = 1; id <= 200; ++id) {
      member.put(id, std::string(1'000 + id, static_cast<char>('a' + id % 26)));
      if (id % 10 == 0) REQUIRE(sim.run_until([&] { return member.backend().unmaterialised_bytes() == 0; }, 1s));
    }
    REQUIRE(member.run_until_durable());
    member.close();
  }
  // The error that opening ends with.
  base::Error refused() {
    const base::Status opened = member.open();
    REQUIRE_FALSE(opened.has_value());
    return opened.error();
  }

  io::sim::Simulation sim;
  TestMember member;
};

bool says(const base::Error& error, std::string_view what) {
  INFO(error.detail);
  const bool found = error.detail.find(what) != std::string::npos;
  CHECK(found);
  return found;
}

}  // namespace

TEST_CASE("a flipped bit in any page of the database is found, or the page holds nothing") {
  Full full(1);
  TestMember& member = full.member;
  REQUIRE(member.disk().remove("store-1/db-wal"));  // everything is in the database file
  const std::uint64_t pages = member.file("store-1/db").size() / kPageBytes;
  REQUIRE_GT(pages, 20);
  std::uint64_t found = 0;
  for (std::uint64_t page = 0; page < pages; ++page) {
    CAPTURE(page);
    const std::uint64_t offset = page * kPageBytes + (page * 1237 + 5'000) % kPageBytes;
    member.flip_bit("store-1/db", offset);
    const base::Status opened = member.open();
    if (opened) {
      CHECK(same_rows(member.opened_rows, member.model.at(200)));
      member.close();
    } else {
      ++found;
      CHECK_EQ(opened.error().code, base::Code::damaged);
      CHECK(says(opened.error(), "store-1/db: page " + std::to_string(page + 1) + " does not match its checksum"));
      CHECK(says(opened.error(), "restore it from a snapshot"));
    }
    member.flip_bit("store-1/db", offset);
    if (member.disk().exists("store-1/db-wal").value()) REQUIRE(member.disk().remove("store-1/db-wal"));
  }
  CHECK_EQ(found, pages);
  REQUIRE(member.open());
}

TEST_CASE("a page that another page or another generation wrote is found") {
  Full full(2);
  TestMember& member = full.member;
  REQUIRE(member.disk().remove("store-1/db-wal"));
  const std::string file = member.file("store-1/db");
  const std::string page = file.substr(10 * kPageBytes, kPageBytes);
  member.overwrite("store-1/db", 12 * kPageBytes, page);
  CHECK(says(full.refused(), "page 13 does not match"));
  member.overwrite("store-1/db", 0, file);
  // A directory that was moved into another generation's place.
  REQUIRE(member.disk().rename("store-1", "store-2"));
  member.mark().generation = base::StoreGeneration(2);
  CHECK_EQ(full.refused().code, base::Code::damaged);
}

TEST_CASE("a page that missed a write is found, also when it holds no row") {
  struct Case {
    std::uint64_t last_discarded;
    std::string_view finding;
  };
  // A few rows less move others between their leaves, so only the keys of the inner page change. Many rows less free pages.
  for (const Case& c : {Case{55, "out of order"}, Case{90, "pointer map"}}) {
    CAPTURE(c.finding);
    Full full(5);
    TestMember& member = full.member;
    const std::string before = member.file("store-1/db");
    REQUIRE(member.open());
    for (std::uint64_t id = 50; id <= c.last_discarded; ++id) member.backend().discard(Bucket::key, id);
    member.put(201, "x");
    REQUIRE(member.run_until_durable());
    member.close();
    const std::string after = member.file("store-1/db");
    std::string findings;
    for (std::size_t at = kPageBytes; at < std::min(before.size(), after.size()); at += kPageBytes) {
      if (before.compare(at, kPageBytes, after, at, kPageBytes) == 0) continue;
      CAPTURE(at / kPageBytes);
      if (member.disk().exists("store-1/db-wal").value()) REQUIRE(member.disk().remove("store-1/db-wal"));
      member.overwrite("store-1/db", at, before.substr(at, kPageBytes));
      if (const base::Status opened = member.open(); !opened) {
        CHECK_EQ(opened.error().code, base::Code::damaged);
        findings += opened.error().detail;
      } else {  // what a free page holds does not matter
        for (std::uint64_t id = 1; id <= 201; ++id) {
          CHECK_EQ(member.backend().read(Bucket::key, id).value().has_value(), id < 50 || id > c.last_discarded);
        }
        member.close();
      }
      member.overwrite("store-1/db", 0, after);
    }
    CHECK_MESSAGE(findings.find(c.finding) != std::string::npos, findings);
    CHECK(member.open());
  }
}

TEST_CASE("what -wal loses is missed: a flipped bit in a frame, a frame header, or the file's end") {
  struct Case {
    std::string_view name;
    std::uint64_t frame;
    std::uint64_t offset;  // within the frame
  };
  constexpr Case cases[] = {
      {"the first frame", 0, 100},
      {"a page in the middle", 15, 4'000},
      {"a frame header in the middle", 12, 9},
      {"the last frames", 25, 5'000},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    Full full(3);
    const std::uint64_t frames = (full.member.file("store-1/db-wal").size() - 32) / kFrameBytes;
    REQUIRE_GT(frames, c.frame + 1);
    full.member.flip_bit("store-1/db-wal", 32 + c.frame * kFrameBytes + c.offset);
    // SQLite takes the log to end there, and goes back in time; only a log damaged at its first frame leaves
    // the database file alone, which a complete checkpoint has brought to the same point.
    const base::Status opened = full.member.open();
    if (c.frame == 0) {
      REQUIRE(opened.has_value());
      CHECK(same_rows(full.member.opened_rows, full.member.model.at(200)));
      continue;
    }
    REQUIRE_FALSE(opened.has_value());
    CHECK_EQ(opened.error().code, base::Code::damaged);
  }
  Full full(4);
  full.member.truncate("store-1/db-wal", 32 + 20 * kFrameBytes);
  const base::Error error = full.refused();
  CHECK_EQ(error.code, base::Code::damaged);
  CHECK(says(error, "remove this member"));
}

TEST_CASE("a store below the store mark, or below the log, is refused and left as it is") {
  Full full(5);
  TestMember& member = full.member;
  member.mark().applied = base::LogIndex(201);
  CHECK(says(full.refused(), "the store is at log index 200, but was durable up to 201"));
  member.mark().applied = base::LogIndex(200);
  const base::Status opened = member.open(base::LogIndex(202));
  REQUIRE_FALSE(opened.has_value());
  CHECK(says(opened.error(), "the store is at log index 200, but the WAL begins at 202"));
  REQUIRE(member.open(base::LogIndex(201)));
  CHECK_EQ(member.opened_rows.size(), 200);
}

TEST_CASE("rows that do not add up are refused") {
  Full full(6);
  TestMember& member = full.member;
  REQUIRE(member.disk().remove("store-1/db-wal"));
  // A page of values with a checksum that fits: what a bug of ours, or a forger, would leave.
  std::string file = member.file("store-1/db");
  const std::string value(1'000, 'c');
  bool changed = false;
  for (std::size_t at = file.find(value); at != std::string::npos; at = file.find(value, at + value.size())) {
    file[at + 10] = 'X';
    const std::uint64_t page = at / kPageBytes;
    std::string bytes = file.substr(page * kPageBytes, kPageBytes);
    seal(Page(base::as_writable_bytes(bytes)), PageNumber{page + 1}, base::StoreGeneration(1));
    member.overwrite("store-1/db", page * kPageBytes, bytes);
    changed = true;
  }
  REQUIRE(changed);
  const base::Error error = full.refused();
  CHECK_EQ(error.code, base::Code::damaged);
  CHECK(says(error, "the rows have checksum"));
}

TEST_CASE("a missing store is damage, unless nothing was ever durable in it") {
  Full full(7);
  TestMember& member = full.member;
  REQUIRE(member.disk().rename("store-1/db", "store-1/elsewhere"));
  CHECK(says(full.refused(), "store-1/db: the file is missing"));
  REQUIRE(member.disk().rename("store-1/elsewhere", "store-1/db"));
  REQUIRE(member.disk().rename("store-1", "other"));
  CHECK(says(full.refused(), "store-1: the directory is missing"));
}

TEST_CASE("files of somebody else are refused and not touched") {
  io::sim::Simulation sim(8);
  TestMember member(sim, {});
  REQUIRE(member.disk().create_directory("store-1"));
  REQUIRE(member.disk().open_page_file("store-1/photo", io::Open::create));
  base::Status opened = member.open();
  REQUIRE_FALSE(opened.has_value());
  CHECK_EQ(opened.error().code, base::Code::invalid);
  CHECK(says(opened.error(), "store-1/photo"));
  CHECK(member.disk().exists("store-1/photo").value());

  Full full(9);
  struct Case {
    std::string_view name;
    std::uint64_t offset;
    char byte;
    base::Code code;
    std::string_view text;
  };
  constexpr Case cases[] = {
      {"not SQLite", 1, 'X', base::Code::damaged, "does not have a valid store header"},
      {"another program's database", 69, 'X', base::Code::damaged, "does not have a valid store header"},
      {"a bit of the format's version", 63, 4, base::Code::damaged, "page 1 does not match its checksum"},
  };
  REQUIRE(full.member.disk().remove("store-1/db-wal"));  // or it would have a good copy of page 1
  for (const Case& c : cases) {
    CAPTURE(c.name);
    const std::string before = full.member.file("store-1/db");
    full.member.overwrite("store-1/db", c.offset, std::string(1, c.byte));
    const base::Error error = full.refused();
    CHECK_EQ(error.code, c.code);
    CHECK(says(error, c.text));
    full.member.overwrite("store-1/db", 0, before);
  }

  const std::string before = full.member.file("store-1/db");
  std::string page = before.substr(0, kPageBytes);
  page[63] = kFormatVersion + 1;
  seal(Page(std::as_writable_bytes(std::span(page))), PageNumber{1}, base::StoreGeneration(1));
  full.member.overwrite("store-1/db", 0, page);
  const base::Error error = full.refused();
  CHECK_EQ(error.code, base::Code::invalid);
  CHECK(says(error, "written by a newer version"));
  full.member.overwrite("store-1/db", 0, before);
  REQUIRE(full.member.open());
}

TEST_CASE("a page that reverts to an older version under an open store fails reads, and does not abort the member") {
  Full full(5);
  TestMember& member = full.member;
  const std::string before = member.file("store-1/db");
  REQUIRE(member.open());
  // Rows of another size reuse the freed pages for other purposes.
  for (std::uint64_t id = 50; id <= 150; ++id) member.backend().discard(Bucket::key, id);
  for (std::uint64_t id = 201; id <= 205; ++id) member.put(id, std::string(20'000, 'x'));
  REQUIRE(member.run_until_durable());
  member.close();
  const std::string after = member.file("store-1/db");
  std::size_t rejected_by_sqlite = 0;
  for (std::size_t at = kPageBytes; at < std::min(before.size(), after.size()); at += kPageBytes) {
    if (member.disk().exists("store-1/db-wal").value()) REQUIRE(member.disk().remove("store-1/db-wal"));
    REQUIRE(member.open());
    member.overwrite("store-1/db", at, before.substr(at, kPageBytes));
    for (std::uint64_t id = 1; id <= 205; ++id) {
      const auto read = member.backend().read(Bucket::key, id);
      if (read) continue;
      CHECK_EQ(read.error().code, base::Code::damaged);
      rejected_by_sqlite += read.error().detail.starts_with("SQLite:") ? 1 : 0;
    }
    full.sim.run_for(1ms);  // the turn ends, and with it the read transaction
    member.close();
    member.overwrite("store-1/db", 0, after);
  }
  CHECK_GT(rejected_by_sqlite, 0);
}

TEST_CASE("no snapshot and no backup is taken of a store that has reverted to an earlier commit") {
  Full full(5);
  TestMember& member = full.member;
  const std::string before = member.file("store-1/db");
  REQUIRE(member.open());
  member.put(201, "x");
  REQUIRE(member.run_until_durable());
  member.close();
  if (member.disk().exists("store-1/db-wal").value()) REQUIRE(member.disk().remove("store-1/db-wal"));
  REQUIRE(member.open());
  member.overwrite("store-1/db", 0, before);

  const auto snapshot = member.backend().take_snapshot();
  REQUIRE_FALSE(snapshot.has_value());
  CHECK_EQ(snapshot.error().code, base::Code::damaged);
  CHECK(says(snapshot.error(), "reads as of log index 200, but was written up to 201"));
  const auto rows = member.backend().take_rows(1);
  REQUIRE_FALSE(rows.has_value());
  CHECK_EQ(rows.error().code, base::Code::damaged);
}

TEST_CASE("a row that cannot be found for its removal is damage") {
  Full full(5);
  REQUIRE(full.member.open());
  full.member.backend().discard(Bucket::key, 777);
  full.member.put(201, "x");
  CHECK_FALSE(full.member.run_until_durable());
  REQUIRE(full.member.failed.has_value());
  CHECK_EQ(full.member.failed->code, base::Code::damaged);
  CHECK(says(*full.member.failed, "has lost row 777"));
}

TEST_CASE("a page that changes under an open store is found when it is read, or copied") {
  for (const bool by_checkpoint : {false, true}) {
    CAPTURE(by_checkpoint);
    io::sim::Simulation sim(10);
    TestMember member(sim, {});
    REQUIRE(member.open());
    member.put(1, std::string(30'000, 'x'));
    REQUIRE(sim.run_until([&] { return member.backend().unmaterialised_bytes() == 0; }, 1s));
    for (std::uint64_t frame = 0; frame < 4; ++frame) {
      member.flip_bit("store-1/db-wal", 32 + frame * kFrameBytes + 2'000);
    }
    if (by_checkpoint) {
      CHECK_FALSE(member.run_until_durable());
      REQUIRE(member.failed.has_value());
      CHECK_EQ(member.failed->code, base::Code::damaged);
      CHECK(says(*member.failed, "store-1/db-wal: the page in frame"));
      CHECK_EQ(member.mark().applied, base::LogIndex(0));
    } else {
      const auto read = member.backend().read(Bucket::key, 1);
      REQUIRE_FALSE(read.has_value());
      CHECK_EQ(read.error().code, base::Code::damaged);
      CHECK(says(read.error(), "store-1/db-wal: the page in frame"));
    }
  }
}

TEST_CASE("other generations are deleted once the named one has proved sound, and nothing else") {
  Full full(11);
  TestMember& member = full.member;
  io::Disk& disk = member.disk();
  for (const std::string name : {"store-0", "store-2", "store-12", "store-1x", "store-", "other"}) {
    REQUIRE(disk.create_directory(name));
    REQUIRE(disk.open_page_file(name + "/db", io::Open::create));
  }
  member.mark().applied = base::LogIndex(500);
  REQUIRE_FALSE(member.open());  // damaged: the others stay
  CHECK(disk.exists("store-12/db").value());
  member.mark().applied = base::LogIndex(200);
  REQUIRE(member.open());
  CHECK(*disk.list("") == std::vector<std::string>{"other", "store-", "store-1", "store-1x"});
}

}  // namespace sqlite
