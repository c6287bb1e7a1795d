// The files of a log archive.
#include <doctest/doctest.h>
#include <string>

#include "core/api/maintenance.pb.h"
#include "core/archive/points.h"
#include "core/archive/times.h"
#include "core/archive/writer.h"
#include "core/node/command.h"
#include "core/replica/command.h"
#include "property_tests/compat/formats/disk.h"
#include "property_tests/compat/formats/golden.h"

namespace formats {
namespace {

const std::string kArchive = "archive-v1.txt";
const std::string kArchiveWithId = "archive-v1-with-id.txt";
const std::string kArchiveWithDivergence = "archive-v1-with-divergence.txt";
constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::int64_t kArchiveBegin = 1'700'000'000 * kSecond;

void archive_base(archive::Writer& writer, std::uint64_t index, std::int64_t seconds) {
  const sqlite::RowView row{sqlite::Bucket::key, 1, 2, 0, "value"};
  std::string snapshot;
  sqlite::append_header(snapshot, {{base::Term(2), base::LogIndex(index)}, hash(row), {3, 4}});
  sqlite::append_row(snapshot, row);
  sqlite::append_end(snapshot, 1);
  REQUIRE(writer.begin_base(base::LogIndex(index), "build 1", {kArchiveBegin + seconds * kSecond}));
  REQUIRE(writer.skip_to(base::LogIndex(index)));
  REQUIRE(writer.add_to_base(snapshot));
  REQUIRE(writer.finish_base());
}

void archive_entry(archive::Writer& writer, std::int64_t seconds) {
  archive::Batch batch;
  archive::LogEntry& entry = *batch.add_entries();
  entry.set_term(2);
  entry.set_kind(1);
  entry.set_data("command");
  entry.add_amendments("amendment");
  batch.mutable_applied()->set_index(writer.position().last.next().value());
  batch.mutable_applied()->set_revision(seconds);
  batch.mutable_applied()->set_hash(std::string(16, 'h'));
  batch.set_sent_at(kArchiveBegin + seconds * kSecond);
  batch.set_received_at(batch.sent_at() + 1000);
  REQUIRE(writer.append(batch));
}

archive::LogSource archive_source(std::uint64_t cluster, std::uint64_t lineage) {
  archive::LogSource source;
  source.set_application("etcd");
  source.set_cluster(cluster);
  source.set_lineage(lineage);
  return source;
}

// Files age only while their archiver runs.
base::Status reopen_later(archive::Writer& writer) {
  writer.close();
  writer.set_monotonic_time(base::Instant(std::chrono::seconds(88)));
  return writer.open({kArchiveBegin + 100 * kSecond});
}

}  // namespace

TEST_CASE("an archive is written in version 1") {
  io::sim::Simulation sim(1);
  io::Disk& disk = sim.add_node("archiver").world().disk;
  archive::Writer writer(disk, {});
  REQUIRE(writer.open({kArchiveBegin}));
  REQUIRE(writer.begin_history(archive_source(0xab, 0xcd), 7));
  archive_base(writer, 10, 0);
  archive_entry(writer, 1);
  archive_entry(writer, 2);
  archive_base(writer, 20, 10);
  archive_entry(writer, 11);

  Pieces pieces("an archive: a base, a sealed log file, a gap, another base, and an open log file");
  for (const std::string& name : disk.list("").value_or(std::vector<std::string>())) pieces.add(name, read_file(disk, name));
  check_golden(kArchiveWithId, pieces.text());
}

TEST_CASE("the header of a log file names the divergences that its entries report") {
  io::sim::Simulation sim(1);
  io::Disk& disk = sim.add_node("archiver").world().disk;
  archive::Writer writer(disk, {});
  REQUIRE(writer.open({kArchiveBegin}));
  REQUIRE(writer.begin_history(archive_source(0xab, 0xcd), 7));
  archive_base(writer, 10, 0);

  etcdserverpb::AlarmRequest alarm;
  alarm.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  alarm.set_alarm(etcdserverpb::CORRUPT);
  lockstep::records::Divergence divergence;
  divergence.set_agreed_index(7);
  archive::Batch batch;
  archive::LogEntry& report = *batch.add_entries();
  report.set_term(2);
  report.set_kind(static_cast<std::uint32_t>(base::EntryKind::command));
  report.set_data(replica::encode_command({}, node::encode_command(node::kAlarmCommand, alarm) + divergence.SerializeAsString()));
  batch.set_received_at(kArchiveBegin + kSecond);
  REQUIRE(writer.append(batch));

  Pieces pieces("an archive: a base, and a log file whose entry reports a divergence after index 7");
  for (const std::string& name : disk.list("").value_or(std::vector<std::string>())) pieces.add(name, read_file(disk, name));
  check_golden(kArchiveWithDivergence, pieces.text());

  io::Disk& copy = sim.add_node("copy").world().disk;
  for (const auto& [name, bytes] : Pieces::read(read_golden(kArchiveWithDivergence))) REQUIRE(write_file(copy, name, bytes));
  CHECK(archive::read_catalog(copy).value().back().doubt_at(base::LogIndex(10)) == base::LogIndex(11));
}

TEST_CASE("an archiver whose disk is full removes the files that have expired") {
  io::sim::Simulation sim(1);
  io::sim::Node& machine = sim.add_node("archiver");
  io::Disk& disk = machine.world().disk;
  for (const auto& [name, bytes] : Pieces::read(read_golden(kArchive))) REQUIRE(write_file(disk, name, bytes));
  machine.disk_faults().is_full = true;
  archive::Writer writer(disk, {.retention = std::chrono::seconds(5)});
  CHECK_FALSE(writer.open({kArchiveBegin + 11 * kSecond}));
  CHECK_FALSE(reopen_later(writer));
  CHECK(disk.list("").value() == std::vector<std::string>{"base-001-00000000000020", "log-001-00000000000021.part"});
}

TEST_CASE("a base from another archive makes no file expire") {
  struct Case {
    std::string_view name;
    std::uint64_t cluster, lineage;
    int history;
    std::int64_t seconds;
    bool replaces_ours;
  };
  constexpr Case cases[] = {
      {"of the same history number", 0xff, 0xcd, 1, 12, false},
      {"of another cluster", 0xff, 0xcd, 2, 12, false},
      {"from before the end of our history", 0xab, 0xff, 2, 5, false},
      {"the first of our own next history", 0xab, 0xcd, 2, 12, true},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    io::sim::Simulation sim(1);
    io::Disk& disk = sim.add_node("archiver").world().disk;
    archive::Writer other(disk, {});
    REQUIRE(other.open({kArchiveBegin}));
    for (int i = 0; i < c.history; ++i) REQUIRE(other.begin_history(archive_source(c.cluster, c.lineage), 0));
    other.set_monotonic_time(base::Instant(std::chrono::seconds(c.seconds)));
    archive_base(other, 900, c.seconds);
    for (const auto& [name, bytes] : Pieces::read(read_golden(kArchive))) REQUIRE(write_file(disk, name, bytes));

    archive::Writer writer(disk, {.retention = std::chrono::seconds(5)});
    REQUIRE(writer.open({kArchiveBegin + 12 * kSecond}));
    REQUIRE(reopen_later(writer));
    CHECK_FALSE(disk.exists("base-001-00000000000010").value());
    CHECK_EQ(disk.exists("base-001-00000000000020").value(), !c.replaces_ours);
  }
}

TEST_CASE("the last point of a history stays if the next one does not continue it, while the next one's files expire") {
  for (const bool went_back : {false, true}) {
    CAPTURE(went_back);
    io::sim::Simulation sim(1);
    io::Disk& disk = sim.add_node("archiver").world().disk;
    archive::Writer writer(disk, {.retention = std::chrono::seconds(5)});
    REQUIRE(writer.open({kArchiveBegin}));
    REQUIRE(writer.begin_history(archive_source(0xab, 0xcd), 0));
    archive_base(writer, 10, 0);
    archive_entry(writer, 1);

    archive::LogSource next = archive_source(0xab, went_back ? 0xcd : 0xff);
    next.set_went_back(went_back);
    REQUIRE(writer.begin_history(next, 0));
    archive_base(writer, 2, 2);
    archive_base(writer, 30, 3);
    REQUIRE(reopen_later(writer));

    const std::vector<archive::History> histories = archive::read_catalog(disk).value();
    REQUIRE_EQ(histories.size(), 2);
    CHECK_EQ(histories[0].extent_from(base::LogIndex(10)).last, base::LogIndex(11));
    CHECK(disk.exists("base-001-00000000000010").value());
    CHECK_FALSE(disk.exists("base-002-00000000000002").value());
    CHECK(disk.exists("base-002-00000000000030").value());
  }
}

TEST_CASE("an archive of version 1 is read") {
  io::sim::Simulation sim(1);
  io::Disk& disk = sim.add_node("reader").world().disk;
  for (const auto& [name, bytes] : Pieces::read(read_golden(kArchive))) REQUIRE(write_file(disk, name, bytes));
  const base::Result<std::vector<archive::History>> histories = archive::read_catalog(disk);
  REQUIRE(histories);
  const archive::History& history = histories->at(0);
  CHECK_EQ(archive::source_text(history.source), "etcd, cluster ab, lineage cd");
  CHECK(faults_of(history).empty());
  const std::vector<archive::Range> ranges = ranges_of(history);
  REQUIRE_EQ(ranges.size(), 2);
  CHECK_EQ(ranges[0].extent.last.value(), 12);
  CHECK(ranges[0].extent.end == archive::Extent::End::gap);
  CHECK_EQ(ranges[1].extent.last.value(), 21);
  CHECK(check_base(disk, history.bases.at(0)) == base::Hash128{3, 4});

  archive::LogReader reader(disk, history, base::LogIndex(10));
  REQUIRE(reader.next().value_or(false));
  CHECK_EQ(reader.first().value(), 11);
  CHECK_EQ(reader.batch().entries(0).data(), "command");
  CHECK_EQ(reader.batch().entries(0).amendments(0), "amendment");
  CHECK_EQ(find_time(disk, *histories, {kArchiveBegin + 3 * kSecond / 2}).value().index.value(), 11);
  CHECK_FALSE(find_time(disk, *histories, {kArchiveBegin + 5 * kSecond}));
}

}  // namespace formats
