#include "sim/oracles/needless_recovery_oracle.h"

#include <doctest/doctest.h>

#include "core/base/mark.h"
#include "sim/oracles/test_recovery.h"

namespace sim {

using namespace std::chrono_literals;

TEST_CASE_FIXTURE(ScriptedCluster, "an election is needless while the leader and a quorum are free") {
  std::string words = "began a new term";
  SUBCASE("without any fault") {}
  SUBCASE("after a fault of a minority") { pause(2, 5s); }
  SUBCASE("after a jump of the leader's wall clock") { hindrances.on_action({.kind = ActionKind::wall_jump, .lasting = 1h}, now); }
  SUBCASE("but not after a fault of the leader") {
    pause(0, 1ms);
    words = "";
  }
  SUBCASE("nor after faults of both followers") {
    pause(1, 1ms);
    hindrances.on_action({.kind = ActionKind::reset_links, .member = 2, .others = {0}}, now);
    words = "";
  }
  SUBCASE("nor by a member that may hold old pre-votes") {
    pause(0, 1s);
    pause(2, 20s);
    wait(10s);
    words = "";
  }
  wait(1s);
  campaign(2, 2);
  CHECK(has_found(NeedlessRecoveryOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a leader that shuts down must hand over") {
  needless.on_shutdown(0, now);
  crash(0);
  bool is_asked = false;
  std::string words;
  SUBCASE("it does") { is_asked = true; }
  SUBCASE("a fault prevents it") { needless.on_fault(); }
  SUBCASE("it does not") { words = "did not hand over"; }
  wait(1s);
  campaign(1, 2, is_asked);
  CHECK(has_found(NeedlessRecoveryOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a snapshot is needless if the leader has the missing entries, or should have") {
  std::uint64_t last = 20;
  std::uint64_t dropped = 10;
  std::string words;
  SUBCASE("it has them") {
    dropped = 1;
    words = "has all entries";
  }
  SUBCASE("it has dropped a few") { words = "has not retained"; }
  SUBCASE("they are more than it retains") { last = 60; }
  pause(2, 1s);
  for (std::uint64_t index = 2; index <= last; ++index) {
    for (const std::uint32_t member : {0U, 1U}) replicate(member, index);
  }
  emit(0, io::LogTruncated{base::LogIndex(dropped)});
  wait(1s);
  emit(0, io::SnapshotBegun{id_of(2), id(1, last)});
  CHECK(has_found(NeedlessRecoveryOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a watch stream outlives a short election") {
  crash(0);
  campaign(1, 2);
  std::string words;
  SUBCASE("a short one") { words = "ended a watch stream"; }
  SUBCASE("a long one") { wait(2s); }
  needless.on_probe(1, base::Mark::watch_without_leader, now);
  CHECK(has_found(NeedlessRecoveryOracle::kName, words));
}

TEST_CASE_FIXTURE(ScriptedCluster, "a retry, a rejection or a lost connection needs a recent hindrance") {
  bool is_needless = true;
  SUBCASE("there is none") {}
  SUBCASE("there is one") {
    pause(1, 1s);
    wait(4s);
    is_needless = false;
  }
  const auto check = [&](std::string_view words) {
    CHECK(has_found(NeedlessRecoveryOracle::kName, is_needless ? words : ""));
    findings = {};
  };
  needless.on_probe(1, base::Mark::peer_silent, now);
  check("peer_silent");
  emit(1, io::AppendAnswered{id_of(0), base::Term(1), base::LogIndex(1), false});
  check("rejected the leader's entries");
  needless.on_io_failure(1, "no such file", now);
  check("although its disk has no fault");
  needless.on_counters(1, {}, now);
  needless.on_counters(1, {{{"etcd_network_disconnected_peers_total{Remote=\"a\"}", 1}}, {}}, now);
  check("etcd_network_disconnected_peers_total");
}

}  // namespace sim
