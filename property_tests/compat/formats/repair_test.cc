// What self-repair stores and exchanges: its records, the WAL's anchor, a successor's mark and the peer requests.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/api/checks.pb.h"
#include "core/node/group.h"
#include "core/node/repair/files.h"
#include "property_tests/compat/formats/disk.h"
#include "property_tests/compat/formats/golden.h"
#include "storage/wal/batch.h"

namespace formats {

namespace {

constexpr std::string_view kRepair = "repair-v1.txt";

std::vector<node::RepairRecord> repair_records() {
  const base::MemberId member(0xab);
  return {{1, 1'700'000'000, node::RepairCause::store, member, 1, false, "a bad page"},
          {2, 1'700'000'001, node::RepairCause::divergence, member, 2, false, "another hash"},
          {3, 1'700'000'002, node::RepairCause::wal_segment, member, 26, false, "a bad batch"},
          {4, 1'700'000'003, node::RepairCause::wal, member, 0xcd, false, "http://m2\nhttp://m3\n"},
          {10, 1'700'000'004, node::RepairCause::empty, base::MemberId(0xcd), 0xef, true, "http://m2\n"}};
}

void add_repair_requests(Pieces& pieces) {
  lockstep::records::RepairRequest repair;
  repair.set_cluster_id(1);
  repair.set_member_id(2);
  repair.set_new_id(3);
  pieces.add("repair_request", repair.SerializeAsString());
  lockstep::records::FenceRequest fence;
  fence.set_cluster_id(1);
  fence.set_member_id(2);
  fence.set_store_generation(3);
  fence.set_reason("why");
  pieces.add("fence_request", fence.SerializeAsString());
  lockstep::records::RepairReport report;
  report.set_condition(lockstep::records::RepairReport::REPAIRING);
  report.mutable_state()->set_store_generation(1);
  report.mutable_state()->set_build("build");
  report.mutable_state()->set_may_repair(true);
  report.mutable_state()->set_has_diverged_recently(true);
  report.set_has_feature_level(true);
  report.set_is_leader(true);
  report.set_members("list");
  report.add_removed(2);
  report.add_alarmed(3);
  report.add_successors(4);
  report.set_new_id(5);
  pieces.add("report", report.SerializeAsString());
}

}  // namespace

TEST_CASE("self-repair writes version 1") {
  Pieces pieces("self-repair: files of repairs/, a WAL batch with an anchor, a successor's context, and peer requests");
  io::sim::Simulation sim(1);
  io::Disk& disk = sim.add_node("m1").world().disk;
  for (const node::RepairRecord& record : repair_records()) REQUIRE(node::write_repair(disk, record));
  for (const std::string& name : disk.list("repairs").value_or(std::vector<std::string>())) {
    pieces.add("repairs/" + name, read_file(disk, "repairs/" + name));
  }
  wal::BatchWriter batch;
  batch.begin();
  batch.add_anchor({{base::Term(4), base::LogIndex(11)}, "group"});
  pieces.add("anchor", batch.seal({{}, wal::SegmentNumber(2), 3, 1U << 20U}, {wal::BatchNumber(5), wal::BatchNumber(5), 6}));
  pieces.add("successor", node::with_succession({base::MemberId(1), true, {}}, {true, true}).context);
  add_repair_requests(pieces);
  check_golden(std::string(kRepair), pieces.text());
}

TEST_CASE("repair records of version 1 are read in order, and other files are ignored") {
  io::sim::Simulation sim(1);
  io::Disk& disk = sim.add_node("m1").world().disk;
  REQUIRE(disk.create_directory("repairs"));
  for (const auto& [name, bytes] : Pieces::read(read_golden(std::string(kRepair)))) {
    if (name.starts_with("repairs/")) REQUIRE(write_file(disk, name, bytes));
  }
  for (const char* other : {"repairs/partial", "repairs/1-1700000000-store-ab-1~", "repairs/.DS_Store"})
    REQUIRE(write_file(disk, other, "x"));
  const base::Result<std::vector<node::RepairRecord>> records = node::read_repairs(disk);
  REQUIRE(records);
  CHECK(*records == repair_records());
  CHECK_EQ(node::find_fence(*records, base::MemberId(0xab), base::StoreGeneration(2)), &records->at(1));
  CHECK_EQ(node::find_fence(*records, base::MemberId(0xab), base::StoreGeneration(26)), nullptr);
}

}  // namespace formats
