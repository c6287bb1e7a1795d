// Tests the stability oracle with stable and unstable members.
#include "sim/oracles/stability_oracle.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "core/base/mark.h"

namespace sim {

namespace {

struct Resting {
  Findings findings;
  StabilityOracle oracle{findings};
  base::MarkCounts marks;

  Resting() {
    for (const std::string_view member : {"m1", "m2"}) {
      oracle.on_start(member);
      oracle.begin(member, {{{"snapshots", 2}}, {{"streams", 7}}}, marks);
    }
  }
  std::string found() const { return findings.verdict().message; }
};

}  // namespace

TEST_CASE("idle members are stable, and so are members that do routine work") {
  Resting resting;
  resting.oracle.on_event("m1", io::Committed{{base::Term(1), base::LogIndex(4)}});
  resting.oracle.on_event("m2", io::AppendAnswered{base::MemberId(1), base::Term(1), base::LogIndex(4), true});
  resting.marks.add(base::Mark::compaction_resumed);
  resting.oracle.end("m1", {{{"snapshots", 2}}, {{"streams", 7}}}, resting.marks);
  resting.oracle.on_event("m1", io::PartTaken{});  // its idle period has ended
  resting.oracle.on_left_alone("m1", {{{"snapshots", 3}}, {{"streams", 0}}});
  CHECK_EQ(resting.found(), "");
}

// A watcher on a half-open connection notices that only when it sends, which may be long after the faults.
TEST_CASE("a watcher may resume from a compacted revision in an idle cluster") {
  Resting resting;
  resting.marks.add(base::Mark::watch_overtaken);
  resting.oracle.end("m1", {{{"snapshots", 2}}, {{"streams", 7}}}, resting.marks);
  CHECK_EQ(resting.found(), "");
}

TEST_CASE("leases that expire together may fill a tiny log for a moment") {
  Resting resting;
  resting.marks.add(base::Mark::gate_kept);
  resting.marks.add(base::Mark::gate_unapplied);
  resting.oracle.end("m1", {{{"snapshots", 2}}, {{"streams", 7}}}, resting.marks);
  CHECK_EQ(resting.found(), "");
}

// A service's timers write while its clients are idle, so a member may first read a corrupt page long after the faults.
TEST_CASE("an election is allowed after a member has stopped at a corrupt page") {
  Resting resting;
  resting.oracle.on_late_fault();
  resting.oracle.on_event("m2", io::PartTaken{});
  CHECK_EQ(resting.found(), "");
}

TEST_CASE("elections, snapshots and restarts in an idle cluster are reported") {
  struct Case {
    std::string_view name;
    io::Event event;
    std::string_view fault;
  };
  const base::EntryId last{base::Term(1), base::LogIndex(4)};
  const Case cases[] = {
      {"an election", io::PartTaken{base::Term(3), io::Part::candidate, base::MemberId(2), base::MemberId::none, false},
       "changed its role or leader in term 3"},
      {"a snapshot", io::SnapshotBegun{base::MemberId(1), last}, "sent a snapshot"},
      {"a refusal", io::AppendAnswered{base::MemberId(1), base::Term(1), last.index, false}, "rejected log entries"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    Resting resting;
    resting.oracle.on_event("m2", c.event);
    CHECK_NE(resting.found().find("member m2 " + std::string(c.fault)), std::string::npos);
  }
  Resting resting;
  resting.oracle.on_start("m2");
  CHECK_NE(resting.found().find("member m2 restarted"), std::string::npos);
}

TEST_CASE("with a broken member, errors are allowed but elections are not") {
  Resting resting;
  resting.oracle.begin_beside_broken("m1");
  resting.oracle.on_event("m1", io::SnapshotBegun{base::MemberId(2), {}});
  resting.oracle.end("m1", {{{"snapshots", 3}}, {}}, resting.marks);
  CHECK_EQ(resting.found(), "");
  resting.oracle.begin_beside_broken("m1");
  resting.oracle.on_event("m1", io::PartTaken{});
  CHECK_NE(resting.found().find("member m1 changed its role or leader"), std::string::npos);
}

TEST_CASE("only a proposal that was pending when the members became idle may fail afterwards") {
  const std::string failed = "etcd_server_proposals_failed_total";
  Resting resting;
  for (const double count : {1.0, 2.0}) {
    resting.oracle.begin("m1", {{{failed, 0}}, {{"etcd_server_proposals_pending", 1}}}, resting.marks);
    resting.oracle.end("m1", {{{failed, count}}, {}}, resting.marks);
    CHECK_EQ(resting.found().empty(), count < 2);
  }
}

TEST_CASE("a growing error counter is named, and so is a rare code path") {
  Resting counted;
  counted.oracle.end("m1", {{{"snapshots", 3}}, {}}, counted.marks);
  CHECK_NE(counted.found().find("snapshots has grown from 2 to 3"), std::string::npos);

  Resting first;
  first.oracle.end("m1", {{{"failures", 1}}, {}}, first.marks);
  CHECK_NE(first.found().find("failures has grown from 0 to 1"), std::string::npos);

  Resting marked;
  marked.marks.add(base::Mark::election_split);
  marked.oracle.end("m1", {{{"snapshots", 2}}, {}}, marked.marks);
  CHECK_NE(marked.found().find("election_split"), std::string::npos);
}

TEST_CASE("nothing is held for clients that have disconnected") {
  Resting resting;
  resting.oracle.on_left_alone("m1", {{}, {{"streams", 1}}});
  CHECK_NE(resting.found().find("streams is 1"), std::string::npos);
}

TEST_CASE("a member reports no protocol error, unless a byte may have been corrupted in transit") {
  Findings findings;
  StabilityOracle oracle(findings);
  base::MarkCounts marks;
  oracle.on_marks("m1", marks, false);
  marks.add(base::Mark::caller_blamed);
  oracle.on_marks("m1", marks, true);
  CHECK(findings.is_clean());
  oracle.on_marks("m1", marks, false);
  CHECK_NE(findings.verdict().message.find("member m1 reported an HTTP/2 protocol error to a caller"), std::string::npos);
  CHECK_EQ(findings.verdict().oracle, StabilityOracle::kName);
}

}  // namespace sim
