#include "core/node/lineage/record.h"

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <vector>

#include "io/sim/simulation.h"

namespace node {
namespace {

struct RecordedMachine {
  io::Disk& disk() { return machine.world().disk; }
  std::vector<std::string> names() { return disk().list(kLineageDirectory).value(); }
  void create(const std::string& name) { REQUIRE(disk().open_page_file("lineage/" + name, io::Open::create).has_value()); }
  void lose_power() {
    simulation.run_for(std::chrono::seconds(10));
    static_cast<void>(machine.crash(io::sim::CrashKind::power_loss));
    machine.restart();
  }

  io::sim::Simulation simulation{1};
  io::sim::Node& machine = simulation.add_node("m0");
};

TEST_CASE_FIXTURE(RecordedMachine, "each lineage record has its documented names, and survives a power loss") {
  using Stage = LineageRecord::Stage;
  CHECK(read_lineage(disk()).value() == LineageRecord());
  const std::vector<std::pair<LineageRecord, std::vector<std::string>>> steps = {
      {{Stage::is_new, 0xab, 0, false}, {"new-ab"}},
      {{Stage::published, 0xab, 0, false}, {"new-ab", "published"}},
      {{Stage::published, 0, 0xcd, false}, {"id-cd", "published"}},
      {{Stage::published, 0, 0xcd, true}, {"id-cd", "published", "superseded"}},
      {{Stage::published, 0, 0xcd, false, true}, {"forced", "id-cd", "published"}},
      {{Stage::published, 0, 0xef, false}, {"id-ef", "published"}},
      {{}, {}},
  };
  for (const auto& step : steps) {
    REQUIRE(write_lineage(disk(), step.first).has_value());
    lose_power();
    CHECK(names() == step.second);
    CHECK(read_lineage(disk()).value() == step.first);
  }
}

TEST_CASE_FIXTURE(RecordedMachine, "a member that crashed while it recorded its publication is not new") {
  REQUIRE(write_lineage(disk(), {.stage = LineageRecord::Stage::is_new, .origin = 7}).has_value());
  create("published");
  CHECK(read_lineage(disk()).value() == LineageRecord{.stage = LineageRecord::Stage::published, .origin = 7});
}

TEST_CASE_FIXTURE(RecordedMachine, "other files in the lineage directory are neither read nor removed") {
  REQUIRE(disk().create_directory(kLineageDirectory).has_value());
  for (const char* const name : {"id-", "id-5.bak", "new-x"}) create(name);
  CHECK(read_lineage(disk()).value() == LineageRecord());
  REQUIRE(write_lineage(disk(), {}).has_value());
  CHECK_EQ(names().size(), 3);
}

}  // namespace
}  // namespace node
