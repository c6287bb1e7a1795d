#include "core/service/state/growth.h"

#include <doctest/doctest.h>

#include "core/node/level_list.h"
#include "core/service/testing/test_script.h"

namespace service::testing {
namespace {

// The step `custom` starts a task, which erases all rows, or adds rows for ever.
struct ScriptWithTask : Script {
  explicit ScriptWithTask(bool its_grows) : grows(its_grows) {
    custom = [this](Script& /*script*/, lockstep::Write& /*at*/) {
      tasks.start("task");
      return "";
    };
  }
  lockstep::Step step(lockstep::Write& at, const std::string& /*key*/) {
    if (grows) rows.put(std::to_string(at.index), std::string(2000, 'x'));
    else if (const auto row = rows.with_prefix("").first()) rows.erase(row->first);
    else return lockstep::Step::done;
    return lockstep::Step::again;
  }

  const bool grows;
  lockstep::Tasks<std::string> tasks{this, "tasks", &ScriptWithTask::step};
};

struct SmallCluster : ScriptCluster {
  explicit SmallCluster(bool task_grows) : ScriptCluster(1) {
    members[0]->options.config.quota_backend_bytes = 200'000;
    members[0]->make_service = [task_grows] { return std::make_unique<ScriptWithTask>(task_grows); };
  }
  bool refuses(const std::string& steps) { return write(0, steps).starts_with("RESOURCE_EXHAUSTED"); }
  void fill() {
    for (int i = 0; !refuses("put " + std::to_string(i) + " " + std::string(3000, 'x')); ++i) REQUIRE(i < 200);
  }
};

TEST_CASE("a full store refuses a row that grows, but runs the task that deletes rows") {
  SmallCluster cluster(false);
  cluster.start();
  cluster.fill();
  CHECK(cluster.refuses("put 0 " + std::string(3001, 'x')));
  CHECK(cluster.refuses("erase 0 put new " + std::string(9000, 'x')));
  CHECK(cluster.refuses("custom put new " + std::string(kTaskStartBytesMax, 'x')));
  CHECK_FALSE(cluster.refuses("put 0 " + std::string(3000, 'y')));
  CHECK_FALSE(cluster.refuses("erase 0 put two 1 put rows 2"));
  CHECK_FALSE(cluster.refuses("custom put marker 1"));
  cluster.sim.run_for(10s);
  CHECK(cluster.read(0).empty());
}

TEST_CASE("by the rules of 0.4.0 a full store counts rows") {
  SmallCluster cluster(false);
  cluster[0].run_at(node::Level::release_0_4);
  cluster.start();
  cluster.fill();
  CHECK_FALSE(cluster.refuses("put 0 " + std::string(3001, 'x')));
  CHECK(cluster.refuses("custom"));
}

TEST_CASE("a task that grows without end raises the alarm, and then waits") {
  SmallCluster cluster(true);
  cluster.start();
  CHECK_FALSE(cluster.refuses("custom"));
  cluster.wait_until([&] { return cluster[0].has_logged("the NOSPACE alarm is active"); });
  cluster.sim.run_for(30s);  // it uses up the reserve
  const std::size_t bytes = cluster.read(0).size();
  cluster.sim.run_for(30s);
  CHECK(bytes > 100'000);
  CHECK(bytes < 250'000);
  CHECK(cluster.read(0).size() == bytes);
  CHECK(cluster.has_metric(0, "lockstep_service_table_rows{table=\"tasks\"} 1"));
}

TEST_CASE("a session's large responses need room, unless their write frees as much") {
  SmallCluster cluster(true);
  cluster.set_custom([](Script& /*script*/, lockstep::Write& /*at*/) { return std::string(50'000, 'r'); });
  cluster.start();
  REQUIRE_FALSE(cluster.refuses("put large " + std::string(50'000, 'x')));
  int count = 0;
  while (!cluster.write(0, "custom", in_session(cluster.open_session(0), 1)).starts_with("RESOURCE_EXHAUSTED")) REQUIRE(++count < 6);
  CHECK_EQ(cluster.write(0, "take large", in_session(cluster.open_session(0), 1)).size(), 50'000);
}

TEST_CASE("large requests that a full store refuses do not fill the disk") {
  SmallCluster cluster(false);
  cluster[0].options.tuning.log_segment_bytes = 1U << 20U;
  cluster[0].machine.disk_faults().capacity_bytes = 1U << 30U;
  cluster.start();
  cluster.fill();
  const std::uint64_t free_before = *cluster[0].machine.world().disk.free_bytes();
  for (int i = 0; i < 20; ++i) CHECK(cluster.refuses("put large " + std::string(500'000, 'x')));
  CHECK_GT(*cluster[0].machine.world().disk.free_bytes() + (2U << 20U), free_before);
}

TEST_CASE("a task leaves the disk the space that erasing needs") {
  SmallCluster cluster(true);
  cluster[0].options.config.quota_backend_bytes = -1;
  cluster[0].options.tuning.log_segment_bytes = 1U << 20U;
  cluster[0].machine.disk_faults().capacity_bytes = 48U << 20U;
  cluster.start();
  CHECK_FALSE(cluster.refuses("put first 1 custom"));
  const std::string waits = R"(lockstep_service_unfinished_work{kind="timers",name="tasks"} 1)";
  for (int seconds = 0; !cluster.has_metric(0, waits); cluster.sim.run_for(1s)) REQUIRE(++seconds < 300);
  CHECK_EQ(cluster.write(0, "take first"), "1");
}

TEST_CASE("overwrites do not stop a store at its quota, because it frees their garbage") {
  SmallCluster cluster(false);
  cluster[0].options.tuning.store_batch_rows = 10;
  cluster.start();
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 400; ++i) REQUIRE_EQ(cluster.write(0, "put " + std::to_string(i * 7 % 400) + " " + std::string(300, 'x')), "");
    cluster.sim.run_for(6s);
  }
  CHECK_LT(cluster.status(0).dbsizeinuse(), 190'000);
}

TEST_CASE("only the member's log has an exception's text, and neither the first attempt nor a retry") {
  ScriptCluster cluster(1);
  cluster.set_custom([](Script& /*script*/, lockstep::Write& /*at*/) { return std::to_string(std::stoi("x")); });
  cluster.start();
  const rpc::CallOptions first = in_session(cluster.open_session(0), 1);
  CHECK_EQ(cluster.write(0, "custom", first), "INTERNAL: the handler threw an exception");
  CHECK(cluster[0].has_logged("the handler threw an exception: stoi"));
  CHECK_EQ(cluster.write(0, "custom", first), "INTERNAL: the handler threw an exception");
}

TEST_CASE("keys that need most of the memory limit raise the alarm") {
  SmallCluster cluster(false);
  cluster[0].options.config.quota_backend_bytes = -1;
  cluster[0].options.config.memory_limit_bytes = 12U << 20U;
  cluster.start();
  int count = 0;
  while (!cluster.refuses("put " + std::to_string(count) + std::string(200'000, 'k') + " 1")) REQUIRE(++count < 50);
  CHECK(count > 30);
  cluster.wait_until([&] { return cluster[0].has_logged("their share of the memory limit"); });
  CHECK_FALSE(cluster.refuses("erase 0" + std::string(200'000, 'k')));
}

TEST_CASE("keys that exceeded their limit before an upgrade do not stop the writes") {
  SmallCluster cluster(false);
  cluster[0].options.config.quota_backend_bytes = -1;
  cluster[0].options.config.memory_limit_bytes = 12U << 20U;
  cluster[0].options.tuning.limits_key_memory = false;
  cluster.start();
  for (int i = 0; i < 50; ++i) REQUIRE_FALSE(cluster.refuses("put " + std::to_string(i) + std::string(200'000, 'k') + " 1"));
  cluster.sim.run_for(10s);
  cluster[0].options.tuning.limits_key_memory = true;
  cluster[0].crash();
  cluster.start();
  CHECK_FALSE(cluster.refuses("put more 1"));
  CHECK(cluster[0].has_logged("so they are not limited"));
}

}  // namespace
}  // namespace service::testing
