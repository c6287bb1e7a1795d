// What a service does when its disks are nearly full, and when they have space again. The scenario `limits` fills disks in more ways.
#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <string>

#include "core/service/protocol.h"
#include "core/service/testing/test_script.h"

namespace service::testing {
namespace {

// The step `custom` starts the tasks that the row `tasks` names: `l` adds a large row, `s` a small one, and `p` notes its progress.
struct ScriptWithSizes : Script {
  explicit ScriptWithSizes(std::uint32_t version = 1) : Script(version) {
    custom = [this](Script& /*script*/, lockstep::Write& /*at*/) {
      for (const char name : rows.get("tasks").value_or("")) tasks.start({name});
      return "";
    };
  }
  lockstep::Step step(lockstep::Write& /*at*/, const std::string& name) {
    rows.put(name, std::string(name == "l" ? 20U << 20U : 1, '!'));
    return lockstep::Step::done;
  }

  lockstep::Tasks<std::string> tasks{this, "tasks", &ScriptWithSizes::step};
};

struct TightCluster : ScriptCluster {
  explicit TightCluster(std::size_t size) : ScriptCluster(size) {
    for (std::size_t member = 0; member < size; ++member) {
      members[member]->make_service = [] { return std::make_unique<ScriptWithSizes>(); };
      members[member]->options.tuning.log_segment_bytes = 1U << 20U;
      members[member]->machine.disk_faults().capacity_bytes = kCapacity;
    }
    start();
  }

  // The member measures its disk with the next entry, or when it refuses data.
  void leave_free(std::size_t member, std::uint64_t megabytes) {
    io::sim::Node& machine = members[member]->machine;
    machine.disk_faults().capacity_bytes = kCapacity;
    machine.disk_faults().capacity_bytes = kCapacity - *machine.world().disk.free_bytes() + (megabytes << 20U);
  }
  void settle() {
    write(0, "erase nothing");
    sim.run_for(7s);
  }
  bool has_task() { return !has_metric(0, R"(lockstep_service_table_rows{table="tasks"} 0)"); }

  static constexpr std::uint64_t kCapacity = 1U << 30U;
};

TEST_CASE("a task that is too large for the disk holds up no other, and runs when there is space") {
  TightCluster cluster(1);
  cluster.leave_free(0, 40);
  cluster.settle();
  REQUIRE_EQ(cluster.write(0, "put tasks ls custom"), "");
  cluster.sim.run_for(2s);
  CHECK_EQ(cluster.read(0, "s"), "!");
  CHECK(cluster.has_metric(0, R"(lockstep_service_unfinished_work{kind="timers",name="tasks"} 1)"));

  cluster.leave_free(0, 500);
  cluster.sim.run_for(15s);
  CHECK_FALSE(cluster.has_task());
}

TEST_CASE("a task that was refused goes on with less space than new data needs") {
  TightCluster cluster(1);
  REQUIRE_EQ(cluster.write(0, "put p ? put tasks p"), "");
  cluster.leave_free(0, 8);
  cluster.settle();
  REQUIRE_EQ(cluster.write(0, "custom"), "");
  cluster.sim.run_for(7s);
  REQUIRE_EQ(cluster.read(0, "p"), "?");

  // It finds the least space with which the task runs.
  for (std::uint64_t kilobytes = 0; cluster.has_task(); kilobytes += 512) {
    REQUIRE(kilobytes < 20'000);
    cluster[0].machine.disk_faults().capacity_bytes += 512U << 10U;
    cluster.sim.run_for(7s);
  }
  CHECK(cluster.write(0, "put new row").starts_with("RESOURCE_EXHAUSTED"));
}

TEST_CASE("an erasure whose entry does not fit on the disk is refused with its own advice") {
  TightCluster cluster(1);
  const std::string key(300'000, 'k');
  std::string erasures;
  for (const char last : std::string("abcd")) {
    REQUIRE_EQ(cluster.write(0, "put " + key + last + " value"), "");
    erasures += " erase " + key + last;
  }
  cluster.leave_free(0, 6);
  cluster.settle();
  CHECK_EQ(cluster.write(0, erasures), rpc::to_text(erasure_too_large()));
  CHECK_EQ(cluster.write(0, "take " + key + "a"), "value");
}

TEST_CASE("a version whose hook does not fit on the disk says so, and comes when there is space") {
  struct NextScript : ScriptWithSizes {
    NextScript() : ScriptWithSizes(2) { on_version(2, &NextScript::add_row); }
    void add_row(lockstep::Write& /*at*/) { rows.put("large", std::string(20U << 20U, '!')); }
  };
  TightCluster cluster(1);
  cluster.leave_free(0, 40);
  cluster[0].crash();
  cluster[0].make_service = [] { return std::make_unique<NextScript>(); };
  cluster.start();
  cluster.wait_until([&] { return cluster[0].has_logged("next version waits, because the disks have no space"); });
  CHECK_EQ(cluster.write(0, "version"), "1");

  cluster.leave_free(0, 500);
  cluster.sim.run_for(15s);
  CHECK_EQ(cluster.write(0, "version"), "2");
}

TEST_CASE("a leader knows its followers' disks from its election on, and notices that they have grown") {
  TightCluster cluster(3);
  const std::size_t leader = cluster.leader();
  for (const std::size_t offset : {1U, 2U}) cluster.leave_free((leader + offset) % 3, 13);
  cluster.settle();
  for (int i = 0; i == 0 || cluster.leader() != leader; ++i) {
    REQUIRE(i < 30);
    cluster[cluster.leader()].crash();
    cluster.start();
  }
  cluster.sim.run_for(1s);
  const std::string large = "put large " + std::string(1'400'000, 'x');
  REQUIRE(cluster.write(leader, large).starts_with("RESOURCE_EXHAUSTED"));

  for (const std::size_t offset : {1U, 2U}) cluster.leave_free((leader + offset) % 3, 500);
  for (int seconds = 0; !cluster.write(leader, large).empty(); cluster.sim.run_for(1s)) REQUIRE(++seconds < 15);
}

}  // namespace
}  // namespace service::testing
