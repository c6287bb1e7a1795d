#include "sim/report/words.h"

#include <doctest/doctest.h>

#include "sim/oracles/group_commit_oracle.h"
#include "sim/oracles/oracles.h"
#include "sim/plan/rates.h"

namespace sim {

TEST_CASE("every oracle of the engine has an invariant text") {
  for (const std::string_view oracle :
       {GroupLog::kName, Configurations::kName, CommittedLog::kName, ConfigurationOracle::kName, DurabilityOracle::kName, RaftOracle::kName,
        StateOracle::kName, TimerOracle::kName, VoteOracle::kName, StabilityOracle::kName, ForwardingOracle::kName,
        GroupCommitOracle::kName, std::string_view("recovery"), std::string_view("progress"), std::string_view("turns"),
        std::string_view("process")}) {
    CHECK_MESSAGE(!promise_of(oracle).empty(), oracle);
  }
  CHECK(promise_of("serializability").empty());  // the service describes this one
}

TEST_CASE("every fault rate has a description") {
  for (const RateLimit& limit : rate_limits()) CHECK_MESSAGE(rate_words(limit.name, 50).starts_with("50 per million "), limit.name);
  CHECK_EQ(rate_words("disk.sync_error", 50), "50 per million disk syncs fail");
  CHECK_EQ(rate_words("unknown.name", 50), "unknown.name: 50 per million");
}

TEST_CASE("pinned faults, entries and stores have descriptions") {
  CHECK_EQ(chance_words("disk.sync_error"), "a disk sync fails");
  CHECK_EQ(chance_words("unknown.name"), "unknown.name");
  CHECK_EQ(entry_text({base::Term(1), base::LogIndex(4)}), "entry 4 (term 1)");
  CHECK_EQ(entry_text({}), "index 0");
  CHECK_EQ(store_text({base::StoreGeneration(2), base::LogIndex(17)}), "2 (up to index 17)");
}

TEST_CASE("every kind of scheduled fault has a description") {
  Action action;
  action.member = 1;
  action.lasting = std::chrono::milliseconds(1200);
  CHECK_EQ(to_words(action), "m2 loses power and restarts 1.200 s later");
  action.moment = Moment::syncing;
  CHECK_EQ(to_words(action), "m2 loses power during a sync of its WAL and restarts 1.200 s later");
  action.others = {2, 4};
  CHECK_EQ(to_words(action), "m2, m3 and m5 lose power simultaneously during a sync of m2's WAL and restart about 1.200 s later");
  action.moment = Moment::any;
  CHECK_EQ(to_words(action), "m2, m3 and m5 lose power simultaneously and restart about 1.200 s later");
  action.kind = ActionKind::partition;
  CHECK_EQ(to_words(action), "m2, m3 and m5 are partitioned from the other members for 1.200 s");
  action.shape = Shape::outgoing;
  CHECK_EQ(to_words(action), "traffic from m2 to m3 and m5 is blocked for 1.200 s");
  action.shape = Shape::pairs;
  CHECK_EQ(to_words(action), "m2 is partitioned from m3 and m5 for 1.200 s");
  action.kind = ActionKind::slow_links;
  action.delay = std::chrono::milliseconds(30);
  action.bytes_per_second = 64'000;
  CHECK_EQ(to_words(action),
           "traffic between m2 and each of m3 and m5 is delayed by at least 30 ms and limited to 64 kB/s in each direction for 1.200 s");
  action.kind = ActionKind::cut_leader;
  action.shape = Shape::outgoing;
  action.moment = Moment::changing;
  CHECK_EQ(to_words(action),
           "traffic from m2 to m3 and m5 is blocked for 1.200 s; traffic in the other direction is delayed by 30 ms (m2 and the current "
           "leader swap places in this fault, which starts when the leader has an uncommitted membership change)");
  action.moment = Moment::any;
  action.kind = ActionKind::pause;
  CHECK_EQ(to_words(action), "m2 is paused for 1.200 s");
  action.is_suspension = true;
  CHECK_EQ(to_words(action), "the machine of m2 is suspended for 1.200 s, which also stops its clocks");
  action.is_suspension = false;
  action.kind = ActionKind::process_stop;
  CHECK_EQ(to_words(action), "m2 is shut down gracefully, then m3 and m5, 30 ms apart; each restarts 1.200 s after it exits");
  for (int kind = 0; kind < kActionKindCount; ++kind) {
    for (int shape = 0; shape < kShapeCount; ++shape) {
      action.kind = static_cast<ActionKind>(kind);
      action.shape = static_cast<Shape>(shape);
      CHECK_NE(to_words(action).find("m2"), std::string::npos);
    }
  }
}

TEST_CASE("Raft messages are described with their terms and indexes") {
  const base::EntryId last{base::Term(2), base::LogIndex(7)};
  CHECK_EQ(to_words(raft::VoteRequest{base::Term(3), false, false, last}).text, "vote request for term 3; last log entry 7 (term 2)");
  CHECK_EQ(to_words(raft::VoteReply{base::Term(3), false, true}).text, "vote granted for term 3");
  raft::Append append{base::Term(3), last, {}, base::LogIndex(6), false};
  CHECK_EQ(to_words(append).text, "empty append after 7 (term 2); commit index 6");
  append.entries = {{{base::Term(3), base::LogIndex(8)}, base::EntryKind::empty, nullptr},
                    {{base::Term(3), base::LogIndex(9)}, base::EntryKind::empty, nullptr}};
  CHECK_EQ(to_words(append).text, "append entries 8 to 9 after 7 (term 2); commit index 6");
  CHECK_EQ(to_words(append).kind, MessageKind::append);
  CHECK_EQ(to_words(raft::AppendReply{base::Term(3), true, base::LogIndex(9), {}}).text, "append accepted; log durable up to 9");
  CHECK_EQ(to_words(raft::Heartbeat{}).kind, MessageKind::heartbeat);
  CHECK_EQ(to_words(raft::TimeoutNow{}).kind, MessageKind::vote);
}

}  // namespace sim
