// What a leader evaluates, and what the members make of its outcomes.
#include <doctest/doctest.h>

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/api/upgrade.pb.h"
#include "core/node/cluster/finalization.h"
#include "core/node/level_list.h"
#include "core/service/state/slow_handlers.h"
#include "core/service/testing/test_script.h"
#include "io/work_list.h"

namespace service::testing {
namespace {

// On each member, the step `custom` does what `handler` says for it.
void set_custom_by_member(ScriptCluster& cluster, const std::function<std::string(std::size_t, Script&, lockstep::Write&)>& handler) {
  for (std::size_t member = 0; member < cluster.members.size(); ++member) {
    cluster[member].options.checks_invariants = true;
    cluster[member].make_service = [handler, member] {
      auto service = std::make_unique<Script>();
      service->custom = std::bind_front(handler, member);
      return service;
    };
  }
}

void check_rows_everywhere(ScriptCluster& cluster, const std::string& rows) {
  cluster.sim.run_for(12s);
  for (std::size_t member = 0; member < cluster.members.size(); ++member) {
    CHECK_EQ(cluster.read(member), rows);
    CHECK_EQ(cluster.status(member).errors_size(), 0);
  }
}

std::string put_own_number(std::size_t member, Script& script, lockstep::Write& /*at*/) {
  script.rows.put("by", std::to_string(member));
  return std::to_string(member);
}

TEST_CASE("all members keep what the leader has computed, also after restarts") {
  ScriptCluster cluster(3);
  set_custom_by_member(cluster, put_own_number);
  cluster.start();
  const std::string leader = std::to_string(cluster.leader());
  CHECK_EQ(cluster.write((cluster.leader() + 1) % 3, "custom"), leader);
  for (const auto& member : cluster.members) member->crash();
  cluster.start();
  check_rows_everywhere(cluster, "by=" + leader + " ");
}

TEST_CASE("a write sees the pending ones, but no read, response or log line does, and a new leader drops them") {
  ScriptCluster cluster(3);
  std::vector<std::string> seen;
  set_custom_by_member(cluster, [&seen](std::size_t /*member*/, Script& script, lockstep::Write& at) {
    if (at.effects->is_reported) seen.push_back(script.rows.get("a").value_or("") + std::to_string(script.rows.size()));
    at.log(lockstep::LogLevel::info, "a custom step has run");
    return "";
  });
  cluster.start();
  const std::size_t leader = cluster.leader();
  for (const std::size_t other : {(leader + 1) % 3, (leader + 2) % 3}) cluster[other].crash();
  const auto first = cluster.begin_write(leader, "put a 1");
  cluster.sim.run_for(50ms);
  const auto second = cluster.begin_write(leader, "custom");
  const auto failing = cluster.begin_write(leader, "fail");
  cluster.sim.run_for(50ms);
  CHECK_EQ(seen, std::vector<std::string>{"11"});
  CHECK(cluster.has_metric(leader, R"(lockstep_service_table_rows{table="rows"} 0)"));
  CHECK_FALSE((first->status || second->status || failing->status));

  cluster[leader].machine.host().pause_until(cluster.sim.now() + 10s);
  for (const std::size_t other : {(leader + 1) % 3, (leader + 2) % 3}) cluster[other].start();
  check_rows_everywhere(cluster, "");
  CHECK_FALSE(cluster[leader].has_logged("a custom step has run"));
}

TEST_CASE("the watch knows a large outcome until it is applied, or a new leader drops it") {
  struct StoringWatch final : HandlerWatch {
    void enter(const RunningHandler& /*handler*/) override {}
    void leave() override {}
    void set_storing(const std::optional<CrashRecord>& place) override { is_storing = place.has_value(); }
    bool is_storing = false;
  };
  for (const bool is_deposed : {false, true}) {
    CAPTURE(is_deposed);
    ScriptCluster cluster(3);
    const std::array watches = {std::make_shared<StoringWatch>(), std::make_shared<StoringWatch>(), std::make_shared<StoringWatch>()};
    for (std::size_t member = 0; member < 3; ++member) {
      cluster[member].options.handler_watch = watches.at(member);
      cluster[member].options.limits.large_outcome_bytes = 500;
    }
    cluster.start();
    const std::size_t leader = cluster.leader();
    for (const std::size_t other : {(leader + 1) % 3, (leader + 2) % 3}) cluster[other].crash();
    const auto small = cluster.begin_write(leader, "put a 1");
    cluster.sim.run_for(20ms);
    CHECK_FALSE(watches.at(leader)->is_storing);
    const auto large = cluster.begin_write(leader, "put b " + std::string(1000, 'x'));
    cluster.sim.run_for(20ms);
    CHECK(watches.at(leader)->is_storing);

    if (is_deposed) cluster[leader].machine.host().pause_until(cluster.sim.now() + 10s);
    for (const std::size_t other : {(leader + 1) % 3, (leader + 2) % 3}) cluster[other].start();
    check_rows_everywhere(cluster, is_deposed ? "" : "a=1 b=" + std::string(1000, 'x') + " ");
    CHECK_FALSE(watches.at(leader)->is_storing);
  }
}

TEST_CASE("a call that waits only in the leader's build is proposed again at a slow pace") {
  ScriptCluster cluster(3);
  std::size_t leader = 3;
  int evaluation_count = 0;
  set_custom_by_member(cluster, [&](std::size_t member, Script& script, lockstep::Write& /*at*/) {
    if (member != leader || ++evaluation_count > 10) script.rows.put("ticket", "1");
    return "";
  });
  cluster.start();
  leader = cluster.leader();
  const auto call = cluster.begin_write((leader + 1) % 3, "custom take ticket");
  cluster.sim.run_for(500ms);
  CHECK_LT(evaluation_count, 8);
  CHECK(cluster.finish<script::Text>(*call));
}

TEST_CASE("a notification from another build wakes a waiting call") {
  ScriptCluster cluster(3);
  for (std::size_t member = 0; member < 3; ++member) cluster[member].options.config.build = std::to_string(member);
  cluster.start();
  const auto call = cluster.begin_write((cluster.leader() + 1) % 3, "take a");
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.write(0, "put a 1"), "");
  CHECK_EQ(cluster.outcome(*call), "1");
}

TEST_CASE("a write with too many notifications for its entry wakes every waiting call") {
  ScriptCluster cluster(1);
  cluster.set_custom([](Script& script, lockstep::Write& at) {
    for (int i = 0; i < 2000; ++i) at.notify(script.has_row, std::string(1000, 'x') + std::to_string(i));
    return "";
  });
  cluster.start();
  const auto call = cluster.begin_write(0, "take a");
  cluster.sim.run_for(1s);
  CHECK_EQ(cluster.write(0, "put a 1 custom"), "");
  CHECK_EQ(cluster.outcome(*call), "1");
}

TEST_CASE("a write or a timer whose entry would be too large fails alone") {
  ScriptCluster cluster(1);
  cluster[0].options.limits.entry_bytes_max = 5000;
  cluster[0].options.limits.tick_bytes_max = 100;
  cluster.set_custom([](Script& script, lockstep::Write& /*at*/) { return script.rows.get("large").value_or(""); });
  cluster.start();
  const std::string too_large = rpc::to_text(outcome_too_large(5000));
  CHECK_EQ(cluster.write(0, "put large " + std::string(3000, 'x')), too_large);
  CHECK_EQ(cluster.write(0, "put large " + std::string(2000, 'x')), "");
  CHECK_EQ(cluster.write(0, "put a " + std::string(1500, 'x') + " custom"), too_large);
  CHECK_EQ(cluster.read(0, "a"), "");

  // Each of these timers writes its row again, and all three would not fit into one entry.
  for (const char* const key : {"b", "c"}) CHECK_EQ(cluster.write(0, std::string("put ") + key + " " + std::string(2000, 'x')), "");
  CHECK_EQ(cluster.write(0, "timer warm 10"), "");
  CHECK_EQ(cluster.write(0, "timer large 900 timer b 900 timer c 900"), "");
  cluster.sim.run_for(5s);
  for (const char* const key : {"large", "b", "c"}) CHECK(cluster.read(0, key).ends_with("x!"));
}

TEST_CASE("a handler that never stops writing fails when its changes have used their memory") {
  ScriptCluster cluster(1);
  cluster[0].options.config.memory_limit_bytes = 0;
  cluster[0].options.limits.entry_memory_bytes_max = 100'000;
  cluster.set_custom([](Script& script, lockstep::Write& at) -> std::string {
    const bool sets_timers = script.rows.contains("timers");
    for (std::int64_t i = 0;; ++i) {
      if (sets_timers) script.timers.set(std::to_string(i), at.now);
      else script.pairs.insert({"", i});
    }
  });
  cluster.start();
  CHECK_EQ(cluster.write(0, "put a 1 custom"), rpc::to_text(changes_lack_memory(100'000)));
  CHECK_EQ(cluster.write(0, "put timers 1 custom"), rpc::to_text(changes_lack_memory(100'000)));
  CHECK_EQ(cluster.write(0, "put b 2"), "");
  CHECK_EQ(cluster.read(0), "b=2 ");
}

TEST_CASE("a timer with the largest time never fires, and holds up no other") {
  ScriptCluster cluster(1);
  cluster.set_custom([](Script& script, lockstep::Write& /*at*/) {
    script.timers.set("never", lockstep::Time::max());
    return "";
  });
  cluster.start();
  REQUIRE_EQ(cluster.write(0, "custom timer soon 100"), "");
  cluster.sim.run_for(10s);
  cluster[0].crash();
  cluster.start();
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.read(0), "soon=! ");
}

TEST_CASE("on five members, a slow handler costs each member at most one election") {
  ScriptCluster cluster(5);
  set_custom_by_member(cluster, [&cluster](std::size_t member, Script& /*script*/, lockstep::Write& at) {
    const auto three_seconds = static_cast<std::uint64_t>(base::Duration(3s).count() / price_of(io::Work::operation));
    if (at.effects->is_reported) cluster[member].machine.world().loop.budget().pay(io::Work::operation, three_seconds);
    return "";
  });
  cluster.start();
  const std::uint64_t first_term = cluster.status(0).raftterm();
  for (int i = 0; i < 12; ++i) {
    static_cast<void>(cluster.write(cluster.leader(), "custom"));
    cluster.sim.run_for(5s);
  }
  CHECK_LE(cluster.status(0).raftterm(), first_term + 6);
}

TEST_CASE("fast runs soon clear a handler that was slow once, but not one that was slow twice") {
  for (const int slow_count : {1, 2}) {
    SlowHandlers handlers(1s);
    base::Instant now;
    for (int i = 0; i < slow_count; ++i, now = now + 3s) handlers.note("Put", now, now + 3s);
    now = now + 1min;
    CHECK(handlers.pause_for("Put") == 6s);
    for (int i = 0; i < 12; ++i, now = now + 1s) handlers.note("Put", now, now);
    CHECK_EQ(handlers.is_empty(), slow_count == 1);
    handlers.note("Put", now + 10min, now + 10min);
    CHECK(handlers.is_empty());
  }
}

TEST_CASE("a write to a table that the stored schema lacks fails, and its idempotency key does not store that") {
  struct WithKeys : Script {
    WithKeys() { idempotency_keys(lockstep::since(1)); }
  };
  struct WithTable : WithKeys {
    WithTable() {
      custom = [this](Script& /*script*/, lockstep::Write& /*at*/) {
        added.put("a", "1");
        return "added";
      };
    }
    lockstep::Table<std::string, std::string> added{this, "added"};
  };
  ScriptCluster cluster(1);
  cluster[0].options.config.finalizes_manually = true;
  cluster[0].make_service = [] { return std::make_unique<WithKeys>(); };
  cluster.start();
  cluster.sim.run_for(10s);
  cluster[0].crash();
  cluster[0].make_service = [] { return std::make_unique<WithTable>(); };
  cluster.start();
  const rpc::CallOptions keyed{std::nullopt, {{"idempotency-key", "k"}}};
  CHECK(cluster.write(0, "custom", keyed).starts_with("FAILED_PRECONDITION: lockstep: the table \"added\" is new"));

  cluster[0].crash();
  cluster[0].options.config.finalizes_manually = false;
  cluster.start();
  cluster.sim.run_for(10s);
  CHECK_EQ(cluster.write(0, "custom", keyed), "added");
}

TEST_CASE("the feature level does not rise to 23 while the members' states differ") {
  for (const bool diverges : {false, true}) {
    CAPTURE(diverges);
    ScriptCluster cluster(3);
    set_custom_by_member(cluster, put_own_number);
    for (const auto& member : cluster.members) member->run_at(node::Level::release_0_6);
    cluster.start();
    cluster.write(0, diverges ? "custom" : "put by 0");
    cluster.sim.run_for(1s);
    for (const auto& member : cluster.members) {
      member->crash();
      member->run_at(node::Level::release_0_7);
      member->start();
    }
    cluster.sim.run_for(30s);
    CHECK(cluster.has_metric(0, diverges ? "lockstep_feature_level 22" : "lockstep_feature_level 23"));
  }
}

TEST_CASE("a leader that has diverged just before the switch loses no write behind it") {
  ScriptCluster cluster(3);
  // Only the leader gets a timer, whose run raises its count of writes.
  std::size_t leader = 0;
  set_custom_by_member(cluster, [&leader](std::size_t member, Script& script, lockstep::Write& at) {
    if (member == leader) script.timers.set("odd", at.now);
    return "";
  });
  for (const auto& member : cluster.members) member->run_at(node::Level::release_0_6);
  cluster.start();
  for (const auto& member : cluster.members) {
    member->crash();
    member->run_at(node::Level::release_0_7);
    member->options.config.finalizes_manually = true;
    member->options.tuning.state_check_interval = 60s;
    member->start();
  }
  cluster.sim.run_for(130s);  // the next comparison comes after the switch
  leader = cluster.leader();
  cluster.write(leader, "custom");
  cluster.sim.run_for(500ms);
  lockstep::UpgradeStatusRequest of_all;
  of_all.set_lists_members(true);
  const lockstep::FinalizeRequest request =
      node::finalize_request(*cluster.call<lockstep::UpgradeStatus>(leader, "/lockstep.Upgrades/Status", of_all));
  REQUIRE(static_cast<bool>(cluster.call<lockstep::UpgradeStatus>(leader, "/lockstep.Upgrades/Finalize", request)));
  cluster.sim.run_for(10s);
  CHECK(cluster.has_metric(leader, "lockstep_feature_level 23"));
  CHECK_EQ(cluster.write((leader + 1) % 3, "add"), "1");
  CHECK_EQ(cluster.write(leader, "put a 1 add"), "2");
  cluster.sim.run_for(1s);
  CHECK(cluster[(leader + 1) % 3].has_logged("computed on another state"));
  CHECK_EQ(cluster.read((leader + 1) % 3), "a=1 ");
}

}  // namespace
}  // namespace service::testing
