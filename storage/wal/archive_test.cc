#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "storage/wal/test_log.h"
#include "storage/wal/test_member.h"
#include "storage/wal/wal.h"

namespace wal {

using namespace std::chrono_literals;
using io::sim::CrashKind;

namespace {

struct ReadBack final : EntryReader {
  void on_entries(std::vector<base::Entry> entries) override {
    found = std::move(entries);
    is_done = true;
  }
  std::vector<base::Entry> found;
  bool is_done = false;
};

struct ArchiveFixture {
  ArchiveFixture() { REQUIRE(member.boot().has_value()); }
  ~ArchiveFixture() {
    if (member.is_open()) member.close();
  }

  void write(int count) {
    for (int i = 0; i < count; ++i) {
      REQUIRE(member.append_command(std::string(2000, static_cast<char>('a' + i % 26))).has_value());
      written.push_back(member.model().entries.back());
    }
  }
  // Drops all but the last `count` entries, and waits for the files to follow.
  void drop_but(std::size_t count) {
    const State& model = member.model();
    OwnedBatch batch;
    batch.start = model.start;
    batch.start->last_dropped = model.entries[model.entries.size() - count - 1].id;
    REQUIRE(member.append(batch).has_value());
    member.sim().run_for(1s);
  }
  std::vector<base::Entry> read(base::LogIndex first, std::uint64_t bytes_max) {
    ReadBack reader;
    member.wal().read(first, bytes_max, reader);
    REQUIRE(member.sim().run_until([&] { return reader.is_done; }, 10s));
    return reader.found;
  }
  // Reads the written entries from `first` up to `end` in pieces, and checks them.
  void check_readable(std::size_t first, std::size_t end, std::uint64_t bytes_max) {
    while (first < end) {
      const std::vector<base::Entry> found = read(written[first].id.index, bytes_max);
      REQUIRE_FALSE(found.empty());
      for (const base::Entry& entry : found) {
        REQUIRE(entry.id == written[first].id);
        REQUIRE(entry.bytes() == written[first].bytes());
        ++first;
      }
    }
  }
  std::size_t count_files(std::string_view ending) {
    const std::vector<std::string> names = member.files();
    return static_cast<std::size_t>(
        std::count_if(names.begin(), names.end(), [ending](const std::string& name) { return name.ends_with(ending); }));
  }

  TestMember member{1};
  std::vector<base::Entry> written;
};

}  // namespace

TEST_CASE("dropped entries stay readable while a follower needs them") {
  ArchiveFixture f;
  f.write(20);
  // The last entries conflict, and others replace them.
  OwnedBatch other;
  other.hard_state = base::HardState{f.member.model().hard_state.term.next(), {}, {}};
  for (std::size_t i = 12; i < 20; ++i) {
    f.written[i] = test_entry({other.hard_state->term, f.written[i].id.index}, "won " + std::to_string(i));
    other.entries.push_back(f.written[i]);
  }
  REQUIRE(f.member.append(other).has_value());
  f.write(40);
  constexpr std::size_t kNeeded = 5;
  f.member.wal().keep_behind(f.written[kNeeded - 1].id.index);
  f.drop_but(2);
  CHECK_LT(f.member.wal().lost_through(), f.written[kNeeded].id.index);
  CHECK_GT(f.member.wal().kept().bytes, 3 * f.member.options().segment_bytes);
  for (const std::uint64_t bytes_max : {1U, 5000U, 1U << 20U}) f.check_readable(kNeeded, 60, bytes_max);
  CHECK(f.read(f.written.back().id.index.next(), 1).empty());

  // As the follower advances, fewer segments are retained, and finally none.
  const std::uint64_t before = f.member.wal().kept().bytes;
  f.member.wal().keep_behind(f.written[40].id.index);
  CHECK_LT(f.member.wal().kept().bytes, before);
  CHECK(f.read(f.written[kNeeded].id.index, 1).empty());
  f.check_readable(41, 60, 5000);
  f.member.wal().keep_behind(std::nullopt);
  CHECK_EQ(f.member.wal().kept().bytes, 0);
  CHECK_GE(f.member.wal().lost_through(), f.written[50].id.index);
  f.member.sim().run_for(1s);
  CHECK_LE(f.count_files(".spare"), 2);
}

TEST_CASE("a restart treats retained segments as spares, and a clean shutdown leaves no extra ones") {
  for (const bool is_closed : {false, true}) {
    CAPTURE(is_closed);
    ArchiveFixture f;
    f.member.wal().keep_behind(base::LogIndex());
    f.write(60);
    f.drop_but(2);
    CHECK_GT(f.count_files(".spare"), 5);
    if (is_closed) {
      f.member.close();
      CHECK_LE(f.count_files(".spare"), 2);
      f.member.node().shut_down();
    } else {
      f.member.crash(CrashKind::power_loss);
    }
    REQUIRE(f.member.boot().has_value());
    CHECK_EQ(to_text(f.member.recovered()), to_text(f.member.model()));
    CHECK_EQ(f.count_files(".spare"), 0);
    CHECK(f.read(f.written[0].id.index, 1).empty());
    CHECK_GE(f.member.wal().lost_through(), f.written[50].id.index);
  }
}

TEST_CASE("retained segments leave half of the available disk space free") {
  ArchiveFixture f;
  f.member.wal().keep_behind(base::LogIndex());
  f.member.faults().capacity_bytes = 40 * f.member.options().segment_bytes;
  for (int i = 0; i < 60; ++i) {
    f.write(8);
    f.drop_but(2);
    const Wal::Kept kept = f.member.wal().kept();
    CHECK_LE(kept.bytes, kept.bytes_max);
    CHECK_LE(kept.bytes, 20 * f.member.options().segment_bytes);
  }
  CHECK_GE(f.member.wal().kept().bytes, 10 * f.member.options().segment_bytes);
  const base::LogIndex lost = f.member.wal().lost_through();
  CHECK_GT(lost, f.written[100].id.index);
  f.check_readable(lost.since(f.written[0].id.index) + 1, f.written.size() - 2, 1U << 20U);

  // Another program fills the disk. The WAL continues in the space that the archive releases.
  f.member.faults().capacity_bytes = 15 * f.member.options().segment_bytes;
  for (int i = 0; i < 10; ++i) {
    f.write(8);
    f.drop_but(2);
  }
  CHECK_LE(f.member.wal().kept().bytes, 8 * f.member.options().segment_bytes);
}

TEST_CASE("a snapshot that replaces the log drops the retained segments") {
  ArchiveFixture f;
  f.member.wal().keep_behind(base::LogIndex());
  f.write(60);
  f.drop_but(2);
  CHECK_GT(f.member.wal().kept().bytes, 0);
  OwnedBatch install;
  install.start = f.member.model().start;
  install.start->last_dropped = {f.written.back().id.term, f.written.back().id.index.plus(10)};
  install.is_reset = true;
  REQUIRE(f.member.append(install).has_value());
  CHECK_EQ(f.member.wal().kept().bytes, 0);
  CHECK_EQ(f.member.wal().lost_through(), install.start->last_dropped.index);
  for (const std::size_t place : {std::size_t{0}, std::size_t{30}, std::size_t{59}}) CHECK(f.read(f.written[place].id.index, 1).empty());
}

}  // namespace wal
