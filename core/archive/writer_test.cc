#include "core/archive/writer.h"

#include <doctest/doctest.h>
#include <cstdint>
#include <map>
#include <optional>

#include "core/api/level.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/archive/points.h"
#include "core/node/command.h"
#include "core/node/level_list.h"
#include "core/replica/command.h"
#include "io/sim/simulation.h"

namespace archive {
namespace {

// An archive whose log begins after entry 10. It needs no base, because nothing is replayed.
struct WriterFixture {
  WriterFixture() {
    restart();
    LogSource source;
    source.set_application("etcd");
    REQUIRE(writer->begin_history(source, 1).has_value());
    REQUIRE(writer->skip_to(base::LogIndex(10)).has_value());
  }

  void restart() {
    writer.emplace(disk, WriterOptions{});
    REQUIRE(writer->open({1}).has_value());
  }

  void append(const LogEntry& entry = {}) {
    Batch batch;
    batch.set_received_at(1);
    *batch.add_entries() = entry;
    REQUIRE(writer->append(batch).has_value());
  }

  io::sim::Simulation simulation{1};
  io::Disk& disk = simulation.add_node("archiver").world().disk;
  std::optional<Writer> writer;
};

File base_at(std::uint64_t index) { return {{FileName::Kind::base, 1, base::LogIndex(index), {}}, {}, {}, std::nullopt}; }

TEST_CASE_FIXTURE(WriterFixture, "the report of a divergence is in a header as soon as it is archived") {
  etcdserverpb::AlarmRequest alarm;
  alarm.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
  alarm.set_alarm(etcdserverpb::CORRUPT);
  lockstep::records::Divergence divergence;
  divergence.set_agreed_index(7);
  LogEntry report;
  report.set_kind(static_cast<std::uint32_t>(base::EntryKind::command));
  report.set_data(replica::encode_command({}, node::encode_command(node::kAlarmCommand, alarm) + divergence.SerializeAsString()));
  const std::map<base::LogIndex, base::LogIndex> expected = {{base::LogIndex(12), base::LogIndex(7)}};
  SUBCASE("in a new file") { REQUIRE(writer->skip_to(base::LogIndex(11)).has_value()); }
  SUBCASE("in an open file") { append(); }
  append(report);
  CHECK_EQ(writer->position().base_needed_from, base::LogIndex(12));
  CHECK(read_catalog(disk)->back().divergences == expected);

  append();
  REQUIRE(writer->seal().has_value());
  restart();
  CHECK_EQ(writer->position().last, base::LogIndex(13));
  CHECK(read_catalog(disk)->back().divergences == expected);
}

TEST_CASE_FIXTURE(WriterFixture, "a restarted archiver still needs the base that an amendment in a sealed file calls for") {
  LogEntry amendment;
  amendment.set_is_amendment(true);
  append();
  append(amendment);
  append();
  REQUIRE(writer->seal().has_value());
  restart();
  CHECK_EQ(writer->position().base_needed_from, base::LogIndex(12));
  CHECK(read_catalog(disk)->back().divergences.empty());
}

TEST_CASE_FIXTURE(WriterFixture, "only a service needs a new base when its level rises to that of outcomes") {
  const auto needs_base_after = [this](node::Level level) {
    lockstep::FeatureLevel request;
    request.set_level(node::to_number(level));
    LogEntry entry;
    entry.set_kind(static_cast<std::uint32_t>(base::EntryKind::command));
    entry.set_data(replica::encode_command({}, node::encode_command(node::kRaiseLevelCommand, request)));
    append(entry);
    return writer->position().base_needed_from == writer->position().last;
  };
  CHECK_FALSE(needs_base_after(node::Level::release_0_7));

  LogSource source;
  source.set_application("jobs.Queue");
  REQUIRE(writer->begin_history(source, 2).has_value());
  REQUIRE(writer->skip_to(base::LogIndex(10)).has_value());
  CHECK_FALSE(needs_base_after(node::Level::release_0_6));
  CHECK(needs_base_after(node::Level::release_0_7));
}

TEST_CASE("a divergence puts all in doubt since the members agreed") {
  History history;
  history.divergences = {{base::LogIndex(30), base::LogIndex(9)}};
  for (const std::uint64_t index : {9U, 30U}) CHECK_FALSE(history.doubt_at(base::LogIndex(index)).has_value());
  for (const std::uint64_t index : {10U, 20U, 29U}) CHECK(history.doubt_at(base::LogIndex(index)) == base::LogIndex(30));
}

TEST_CASE("after an error, a verification goes on from the next sound base of its range") {
  History history;
  history.bases = {base_at(10), base_at(20), base_at(30), base_at(40), base_at(60)};
  history.bases[2].damage = base::Error{base::Code::damaged, "damaged"};
  const auto next = [&history](std::size_t base, std::uint64_t reached) -> std::uint64_t {
    const Range range{&history.bases[base], {base::LogIndex(50), Extent::End::gap, ""}};
    const std::optional<Range> rest = rest_of(history, range, base::LogIndex(reached));
    return rest ? rest->base->name.index.value() : 0;
  };
  CHECK_EQ(next(0, 10), 20);
  CHECK_EQ(next(0, 20), 20);
  CHECK_EQ(next(1, 20), 40);
  CHECK_EQ(next(1, 41), 0);
}

}  // namespace
}  // namespace archive
