#include "core/node/repair/files.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "io/sim/simulation.h"

namespace node {

namespace {

struct DamagedDisk {
  DamagedDisk() {
    REQUIRE(disk.create_directory("store-1"));
    for (const std::string_view path : {"store-1/db", "store-1/db-wal", "store-1/volume-1"})
      REQUIRE(disk.open_page_file(path, io::Open::create).value()->write(0, base::as_bytes(std::string(1000, 'x'))));
  }
  std::size_t count(std::string_view directory) { return disk.list(directory).value_or(std::vector<std::string>()).size(); }

  static constexpr std::string_view kSet = "quarantine/1-2-store-3-1";
  const RepairRecord record{1, 2, RepairCause::store, base::MemberId(3), 1, false, "a bad page"};
  io::sim::Simulation sim{1};
  io::sim::Node& machine = sim.add_node("m1");
  io::Disk& disk = machine.world().disk;
};

}  // namespace

TEST_CASE_FIXTURE(DamagedDisk, "the quarantine keeps a store if it can, and never fails the repair") {
  std::size_t kept = 0;
  SUBCASE("enough space") { kept = 3; }
  SUBCASE("space for both stores, but little more") { machine.disk_faults().capacity_bytes = kQuarantineFreeBytesMin; }
  SUBCASE("a full disk") { machine.disk_faults().is_full = true; }
  SUBCASE("a file has the quarantine's name") { REQUIRE(disk.open_page_file(kQuarantineDirectory, io::Open::create)); }
  CHECK(quarantine_directories(disk, record, {"store-1"}));
  CHECK_EQ(count("store-1"), 0);
  CHECK_EQ(count(kSet), kept);
}

TEST_CASE_FIXTURE(DamagedDisk, "deleting the quarantine spares the operator's files") {
  REQUIRE(quarantine_directories(disk, record, {"store-1"}));
  REQUIRE(disk.open_page_file("quarantine/notes", io::Open::create));
  machine.disk_faults().is_full = true;
  CHECK(delete_quarantine(disk));
  CHECK_EQ(disk.list(kQuarantineDirectory).value(), std::vector<std::string>{"notes"});
  CHECK_FALSE(delete_quarantine(disk));
}

TEST_CASE_FIXTURE(DamagedDisk, "one wrong read neither fails nor changes a pending record") {
  RepairRecord pending = record;
  pending.is_pending = true;
  REQUIRE(write_repair(disk, pending));
  machine.disk_faults().misread_per_million = 200'000;
  while (sim.counters()[io::sim::FaultKind::disk_misread] < 20) {
    const base::Result<std::vector<RepairRecord>> records = read_repairs(disk);
    REQUIRE(records);
    REQUIRE_EQ(records->front().reason, record.reason);
    sim.run_for(std::chrono::milliseconds(1));
  }
}

TEST_CASE_FIXTURE(DamagedDisk, "a fence needs neither space for its reason nor a readable one") {
  SUBCASE("no space") { machine.disk_faults().capacity_bytes = 3001; }
  SUBCASE("a bad sector") { machine.disk_faults().read_error_per_million = 1'000'000; }
  REQUIRE(write_repair(disk, record));
  const std::vector<RepairRecord> records = read_repairs(disk).value();
  REQUIRE_NE(find_fence(records, record.member, base::StoreGeneration(1)), nullptr);
  CHECK_NE(records.front().reason, record.reason);
}

TEST_CASE_FIXTURE(DamagedDisk, "a discarded store takes no space, and does not look like a new one") {
  machine.disk_faults().is_full = true;
  REQUIRE(discard_store(disk, "store-1"));
  CHECK_EQ(disk.list("store-1").value(), std::vector<std::string>{"db"});
  CHECK_EQ(disk.open_page_file("store-1/db", io::Open::existing).value()->size().value(), 0);
}

}  // namespace node
