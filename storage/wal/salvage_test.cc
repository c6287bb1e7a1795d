#include "storage/wal/salvage.h"

#include <doctest/doctest.h>

#include <chrono>

#include "core/base/bytes.h"
#include "storage/wal/test_member.h"

namespace wal {
namespace {

// A log of four segments, with one entry in each batch.
struct LongLog {
  explicit LongLog(bool allows_repair = true) {
    REQUIRE(member.boot());
    if (allows_repair) member.wal().allow_repair();
    while (last_of_segment.size() < 3) {
      const std::string before = member.last_file;
      REQUIRE(member.append_command("a command"));
      if (!before.empty() && member.last_file != before) last_of_segment.push_back(member.model().last().index.previous());
    }
  }
  void mark_store(base::LogIndex applied) {
    OwnedBatch batch;
    batch.hard_state = member.model().hard_state;
    batch.hard_state->committed = member.model().last().index;
    batch.store_mark = {base::StoreGeneration(1), applied};
    REQUIRE(member.append(batch));
  }
  void corrupt(std::uint64_t segment) {
    member.in_job([&](io::Disk& disk) {
      const auto file = disk.open_page_file(segment_path("wal", SegmentNumber(segment)), io::Open::existing);
      REQUIRE((*file)->write(kFirstBatchOffset + kSectorBytes + 20, base::as_bytes(std::string_view("corrupt"))));
      REQUIRE((*file)->sync());
    });
  }
  Salvage salvaged() {
    member.close();
    Salvage saved;
    member.in_job([&](io::Disk& disk) { saved = salvage(disk, member.options()).value(); });
    return saved;
  }

  TestMember member{1};
  std::vector<base::LogIndex> last_of_segment;
};

}  // namespace

TEST_CASE("a misread neither shortens the log nor counts as damage") {
  LongLog log;
  log.member.faults().misread_per_million = 500'000;
  for (int round = 0; round < 60; ++round) {
    REQUIRE(log.member.append_command("acknowledged"));
    const base::EntryId last = log.member.model().last();
    log.member.crash(io::sim::CrashKind::process_kill);
    log.member.faults().is_full = round % 4 == 0;  // the last segment is then rewritten in place
    REQUIRE(log.member.boot());
    log.member.faults().is_full = false;
    REQUIRE(log.member.recovered().last() == last);
  }
}

TEST_CASE("a sector that cannot be read is damage, and its segment is dropped like a corrupt one") {
  LongLog log;
  log.mark_store(log.last_of_segment[1]);
  REQUIRE(log.member.node().make_unreadable("wal/0000000000000002.log", kFirstBatchOffset));
  CHECK_EQ(log.salvaged().first_kept, SegmentNumber(3));
  const base::Status booted = log.member.boot();
  REQUIRE_FALSE(booted);
  CHECK_EQ(booted.error().code, base::Code::damaged);
}

TEST_CASE("a damaged segment is dropped if the store holds its entries, and the later entries and the vote stay") {
  LongLog log;
  log.mark_store(log.last_of_segment[1]);
  log.corrupt(2);
  const State before = log.member.model();
  const Salvage saved = log.salvaged();
  CHECK_EQ(saved.first_kept, SegmentNumber(3));
  CHECK_EQ(saved.history, std::vector<std::string>{"wal/0000000000000001.log", "wal/0000000000000002.log"});
  io::Random& random = log.member.node().world().random;
  log.member.in_job([&](io::Disk& disk) {
    CHECK_FALSE(recover(disk, random, log.member.options(), {}));
    REQUIRE(drop_history(disk, random, log.member.options()));
    const base::Result<Recovered> opened = recover(disk, random, log.member.options(), {});
    REQUIRE(opened);
    CHECK_EQ(opened->state.start.last_dropped.index, log.last_of_segment[1]);
    CHECK_EQ(opened->state.start.configuration, before.start.configuration);
    CHECK_EQ(opened->state.last(), before.last());
    CHECK(opened->state.hard_state == before.hard_state);
  });
}

TEST_CASE("a damaged segment stays if the store lacks one of its entries, or if no later segment has an anchor") {
  for (const bool has_anchors : {true, false}) {
    CAPTURE(has_anchors);
    LongLog log(has_anchors);
    log.mark_store(has_anchors ? log.last_of_segment[1].previous() : log.last_of_segment[2]);
    log.corrupt(2);
    const Salvage saved = log.salvaged();
    CHECK_EQ(saved.first_kept, SegmentNumber());
    CHECK(saved.history.empty());
    // A repair under a new ID needs these.
    CHECK(saved.identity == log.member.initial.identity);
    CHECK_EQ(saved.configuration, log.member.initial.start.configuration);
  }
}

TEST_CASE("the scrub finds a damaged segment of a running log, which goes with the start above it") {
  LongLog log;
  const auto is_found = [&] { return log.member.wal().damaged_through().has_value(); };
  CHECK_FALSE(log.member.sim().run_until(is_found, std::chrono::minutes(1)));
  log.corrupt(2);
  REQUIRE(log.member.sim().run_until(is_found, std::chrono::minutes(1)));
  CHECK_EQ(log.member.wal().damaged_through(), log.last_of_segment[1]);
  log.mark_store(log.last_of_segment[1]);
  OwnedBatch batch;
  batch.start = {{log.member.model().last().term, log.last_of_segment[1]}, "voters: 1"};
  REQUIRE(log.member.append(batch));
  CHECK_FALSE(is_found());
  log.member.close();
  CHECK(log.member.boot());
}

}  // namespace wal
