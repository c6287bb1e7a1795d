#include "sim/oracles/group_commit_oracle.h"

#include <doctest/doctest.h>

#include <string>

#include "core/replica/command.h"
#include "sim/oracles/test_recovery.h"

namespace sim {

TEST_CASE_FIXTURE(ScriptedCluster, "an idle leader appends a forwarded proposal within the interval of its group commit") {
  using std::chrono::microseconds;
  rules.group_commit_interval = microseconds(1000);
  GroupCommitOracle oracle(rules, hindrances, view, findings);
  const std::uint32_t leader = 0;
  const auto run_turn = [&](int after, int lasting) {
    now += microseconds(after);
    oracle.after_turn(leader, now + microseconds(lasting), now);
  };
  oracle.on_event(leader, io::Forwarding{io::Forwarding::Step::received, id_of(1), replica::encode_command({7, "", 0}, "put")}, now);
  run_turn(0, 10);

  std::string words;
  SUBCASE("at the end of the interval") { now += microseconds(1000); }
  SUBCASE("later") {
    now += microseconds(1001);
    words = "m1 held a proposal back for 1.001ms";
  }
  SUBCASE("later, after a long turn that began in time") {
    run_turn(900, 5000);
    now += microseconds(5000);
  }
  SUBCASE("later, after a long turn that began too late") {
    run_turn(1100, 5000);
    now += microseconds(5000);
    words = "held a proposal back";
  }
  SUBCASE("later, with a slow clock") {
    hindrances.on_action({.kind = ActionKind::clock_drift, .lasting = microseconds(1)}, now);
    now += microseconds(1200);
  }
  SUBCASE("later, after Raft has refused proposals") {
    oracle.on_refused(leader, now);
    now += microseconds(5000);
  }
  SUBCASE("later, while a barrier holds it") {
    oracle.on_held(leader);
    now += microseconds(5000);
  }
  SUBCASE("too long after the entry that ends the barrier") {
    oracle.on_held(leader);
    now += microseconds(5000);
    oracle.on_event(leader, io::Applied{}, now);
    now += microseconds(1001);
    words = "m1 held a proposal back for 1.001ms";
  }
  const std::string stamped = replica::encode_command({7, "", 0}, "put, with the leader's time");
  oracle.on_event(leader, appended(1, 2, stamped), now);
  CHECK(has_found(GroupCommitOracle::kName, words));
}

}  // namespace sim
