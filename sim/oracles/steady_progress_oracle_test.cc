#include "sim/oracles/steady_progress_oracle.h"

#include <doctest/doctest.h>

#include "sim/oracles/test_recovery.h"

namespace sim {

using namespace std::chrono_literals;

TEST_CASE_FIXTURE(ScriptedCluster, "a leader with a free quorum must commit") {
  std::string words = "committed none";
  SUBCASE("without any fault") {}
  SUBCASE("beside a follower that is down") { crash(2); }
  SUBCASE("but not without a quorum") {
    crash(2);
    pause(1, 1ms);
    words = "";
  }
  emit(0, appended(1, 2));
  wait(700ms);
  CHECK(findings.is_clean());
  wait(300ms);
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a follower must catch up once it has had time to reconnect") {
  pause(2, 10s);
  for (const std::uint32_t member : {0U, 1U}) replicate(member, 2);
  wait(10s + kReconnectedWithin + 700ms);
  CHECK(findings.is_clean());
  std::string words = "m3 applied none";
  SUBCASE("it does not") {}
  SUBCASE("it does") {
    replicate(2, 2);
    words = "";
  }
  wait(1s);
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "the first member to become ready may wait for a hindered founder") {
  for (const std::uint32_t member : {0U, 1U, 2U}) {
    crash(member);
    start(member);
  }
  pause(2, 10s);
  wait(5s);
  CHECK(findings.is_clean());
  SUBCASE("a later member may not") {
    view.on_ready(0);
    wait(100ms);
  }
  SUBCASE("and no member may wait when all are free") { wait(5s + kReconnectedWithin + 1s); }
  CHECK(has_found(SteadyProgressOracle::kName, "did not become ready"));
}

TEST_CASE_FIXTURE(ScriptedCluster, "the initial corruption check may wait for a hindered member") {
  rules.initial_check_timeout = 7s;
  crash(1);
  start(1);
  SUBCASE("until its timeout") {
    pause(2, 60s);
    wait(kReconnectedWithin + 7s);
    CHECK(findings.is_clean());
    wait(1s);
  }
  SUBCASE("but not for a free one") { wait(kReconnectedWithin + 1s); }
  CHECK(has_found(SteadyProgressOracle::kName, "m2 did not become ready"));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a new member has no initial corruption check to wait for") {
  rules.initial_check_timeout = 7s;
  hindrances.set_members({0, 1, 2, 3}, {});
  start(3, 0);
  replicate(3, 1);
  pause(2, 60s);
  wait(kReconnectedWithin + 3s);
  CHECK(has_found(SteadyProgressOracle::kName, "m4 did not become ready"));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a member that waits for a founder has the usual time to apply a new entry") {
  for (const std::uint32_t member : {0U, 1U, 2U}) {
    crash(member);
    start(member);
  }
  pause(2, 10s);
  wait(5s);
  replicate(0, 2);
  wait(100ms);
  CHECK(findings.is_clean());
  wait(1s);
  CHECK(has_found(SteadyProgressOracle::kName, "m2 applied none"));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a free quorum without a leader must campaign, and win in the end") {
  crash(0);
  std::string words;
  SUBCASE("it does not campaign") {
    wait(5s);
    words = "started no election";
  }
  SUBCASE("its elections never end") {
    for (std::uint64_t term = 2; term < 25; ++term) {
      campaign(1, term);
      wait(1s);
    }
    words = "elected no leader";
  }
  SUBCASE("it is not free") {
    pause(1, 30s);
    wait(30s);
  }
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a client waits long, or in vain, only after a hindrance of its member, its link or the quorum") {
  std::string words;
  ClientWait seen{.client = 4, .member = 1, .what = "a response", .waited = 1s};
  SUBCASE("a short wait") { seen.waited = 700ms; }
  SUBCASE("a long wait") { words = "let client 4 wait"; }
  SUBCASE("a failure") {
    seen.failure = "no leader";
    words = "did not get a response from m2";
  }
  SUBCASE("a long wait beside a member that is down") {
    crash(2);
    words = "let client 4 wait";
  }
  SUBCASE("its member was paused") { pause(1, 1ms); }
  SUBCASE("its link was cut") { hindrances.on_action({.kind = ActionKind::cut_link, .lasting = 1ms}, now); }
  wait(2s);
  steady.on_waited(seen, now);
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a read must not wait long after an election, but a write may") {
  crash(0);
  wait(1s);
  for (const std::uint32_t member : {1U, 2U}) follow(member, 1, 2);
  wait(2s);
  steady.on_waited({.member = 2, .what = "a response", .waited = 3s, .failure = "timed out"}, now);
  CHECK(findings.is_clean());
  steady.on_waited({.member = 2, .what = "a response", .waited = 3s, .survives_election = true}, now);
  CHECK(has_found(SteadyProgressOracle::kName, "let client 0 wait"));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a wait that an election has interrupted ends with the request's timeout, unless it may be dropped") {
  crash(0);
  wait(1s);
  for (const std::uint32_t member : {1U, 2U}) follow(member, 1, 2);
  ClientWait seen{.member = 2, .what = "a lock", .waited = 2s, .lead_time = 10s};
  std::string words;
  SUBCASE("before the timeout") { wait(7s); }
  SUBCASE("after the timeout") {
    wait(8s);
    words = "wait for a lock";
  }
  SUBCASE("it may be dropped") {
    wait(8s);
    seen.may_be_dropped = true;
  }
  steady.on_waited(seen, now);
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "the leader's own work may take its allowance longer") {
  ClientWait seen{.member = ClientWait::kLeader, .what = "an expiry", .waited = 3700ms, .allowance = 3s};
  steady.on_waited(seen, now);
  CHECK(findings.is_clean());
  seen.waited = 3900ms;
  steady.on_waited(seen, now);
  CHECK(has_found(SteadyProgressOracle::kName, "m1 let its clients wait for an expiry"));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a promotion excuses other waits, but not that for its own response") {
  ClientWait seen{.what = "a membership change", .waited = 2s, .needs = ClientWait::Needs::voters};
  std::string words;
  SUBCASE("its own response") { words = "wait for a membership change"; }
  SUBCASE("another request") { seen.needs = ClientWait::Needs::quorum; }
  SUBCASE("an earlier change") { hindrances.hinder_by_change(now - 1s, now + 7s); }
  SUBCASE("a voter was paused") { pause(2, 1ms); }
  hindrances.hinder_by_change(now + 1ms, now + 8s);
  wait(2s);
  steady.on_waited(seen, now);
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a learner is refused as not ready only after a hindrance of some member") {
  hindrances.set_members({0, 1}, {2});
  std::string words;
  SUBCASE("all are free") { words = "did not get a promotion"; }
  SUBCASE("the learner was paused") { pause(2, 1ms); }
  wait(8s);
  steady.on_waited({.what = "a promotion", .failure = "not ready", .needs = ClientWait::Needs::all_members}, now);
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a member must truncate a full log") {
  const std::uint32_t leader = 0;
  const std::uint32_t follower = 1;
  for (const std::uint32_t member : {leader, follower}) steady.on_log_full(member, now);
  std::uint32_t still_full = leader;
  std::string words;
  SUBCASE("the leader does not") { words = "m1 refused writes without truncating"; }
  SUBCASE("it does") { emit(leader, io::LogTruncated{base::LogIndex(1)}); }
  SUBCASE("a follower does not") {
    still_full = follower;
    words = "m2 refused writes without truncating";
  }
  SUBCASE("a follower is hindered") {
    still_full = follower;
    pause(follower, 1ms);
  }
  wait(1s);
  steady.on_log_full(still_full, now);
  CHECK(has_found(SteadyProgressOracle::kName, words));
}

}  // namespace sim
