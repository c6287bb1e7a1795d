// Members that are at rest, and such that only seem so.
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

TEST_CASE("members that do nothing are at rest, and so are those that go on with their work") {
  Resting resting;
  resting.oracle.on_event("m1", io::Committed{{base::Term(1), base::LogIndex(4)}});
  resting.oracle.on_event("m2", io::AppendAnswered{base::MemberId(1), base::Term(1), base::LogIndex(4), true});
  resting.marks.add(base::Mark::compaction_resumed);
  resting.oracle.end("m1", {{{"snapshots", 2}}, {{"streams", 7}}}, resting.marks);
  resting.oracle.on_event("m1", io::PartTaken{});  // its rest is over
  resting.oracle.on_left_alone("m1", {{{"snapshots", 3}}, {{"streams", 0}}});
  CHECK_EQ(resting.found(), "");
}

TEST_CASE("what happens to members at rest is needless trouble") {
  struct Case {
    std::string_view name;
    io::Event event;
    std::string_view fault;
  };
  const base::EntryId last{base::Term(1), base::LogIndex(4)};
  const Case cases[] = {
      {"an election", io::PartTaken{base::Term(3), io::Part::candidate, base::MemberId(2), base::MemberId::none, false},
       "takes another part in term 3"},
      {"a snapshot", io::SnapshotBegun{base::MemberId(1), last}, "sends a snapshot"},
      {"a refusal", io::AppendAnswered{base::MemberId(1), base::Term(1), last.index, false}, "declines entries"},
  };
  for (const Case& c : cases) {
    CAPTURE(c.name);
    Resting resting;
    resting.oracle.on_event("m2", c.event);
    CHECK_NE(resting.found().find("member m2 " + std::string(c.fault)), std::string::npos);
  }
  Resting resting;
  resting.oracle.on_start("m2");
  CHECK_NE(resting.found().find("member m2 has ended and started again"), std::string::npos);
}

TEST_CASE("beside a broken member there is trouble, but no election") {
  Resting resting;
  resting.oracle.begin_beside_broken("m1");
  resting.oracle.on_event("m1", io::SnapshotBegun{base::MemberId(2), {}});
  resting.oracle.end("m1", {{{"snapshots", 3}}, {}}, resting.marks);
  CHECK_EQ(resting.found(), "");
  resting.oracle.begin_beside_broken("m1");
  resting.oracle.on_event("m1", io::PartTaken{});
  CHECK_NE(resting.found().find("member m1 takes another part"), std::string::npos);
}

TEST_CASE("a counter of trouble that grows is named, and so is a rare branch") {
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

TEST_CASE("nothing is held for clients that have gone") {
  Resting resting;
  resting.oracle.on_left_alone("m1", {{}, {{"streams", 1}}});
  CHECK_NE(resting.found().find("streams is 1"), std::string::npos);
}

TEST_CASE("nobody is told that he breaks the protocol, unless a byte may have changed on its way") {
  Findings findings;
  StabilityOracle oracle(findings);
  base::MarkCounts marks;
  oracle.on_marks("m1", marks, false);
  marks.add(base::Mark::caller_blamed);
  oracle.on_marks("m1", marks, true);
  CHECK(findings.is_clean());
  oracle.on_marks("m1", marks, false);
  CHECK_NE(findings.verdict().message.find("member m1 told a caller that he breaks the rules"), std::string::npos);
  CHECK_EQ(findings.verdict().oracle, StabilityOracle::kName);
}

}  // namespace sim
