// Messages that are well-formed, but that no correct member sends.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/hash.h"
#include "core/raft/test_raft.h"

namespace raft {
namespace {

Configuration three_voters() { return {{{member(1), false, {}}, {member(2), false, {}}, {member(3), false, {}}}}; }

TEST_CASE("a message that contradicts the leader or the committed log is ignored") {
  const base::Term term(2);
  RaftFixture test(three_voters(), {1, 2, 2});
  CHECK_FALSE(test.receive(2, Heartbeat{term, base::LogIndex(2), {}}).message_ignored);
  CHECK(test.receive(1, Heartbeat{term, {}, {}}).message_ignored);
  CHECK(test.receive(3, Heartbeat{term, {}, {}}).message_ignored);
  CHECK(test.receive(2, Append{term, id(1, 1), {entry(1, 2)}, {}}).message_ignored);
  CHECK(test.receive(3, Snapshot{base::Term(3), id(1, 9), three_voters()}).message_ignored);
  CHECK(test.raft.term() == term);
  CHECK(test.raft.log().last() == id(2, 3));

  test.elect({2});
  CHECK(test.receive(2, Append{test.raft.term(), {}, {}, {}}).message_ignored);
  // It would confirm reads that have not begun.
  CHECK(test.receive(2, HeartbeatReply{test.raft.term(), Round{9}}).message_ignored);
  CHECK_EQ(test.raft.role(), Role::leader);
}

// Generates any message that core/peer/message_codec.h accepts, with terms and indices close to those of the receiver.
class ArbitraryMessages {
 public:
  ArbitraryMessages(std::uint64_t seed, const Raft& raft) : seed_(seed), raft_(raft) {}

  std::uint64_t below(std::uint64_t end) { return base::mix64(seed_, ++draws_) % end; }

  Message next() {
    const base::Term term(std::max<std::uint64_t>(1, raft_.term().value() + (below(12) == 0 ? 1 : 0)));
    switch (below(12)) {
      case 0: return VoteRequest{term.next(), flag(), flag(), entry_id(term)};
      case 1:
      case 2: return VoteReply{raft_.role() == Role::pre_candidate ? term.next() : term, raft_.role() == Role::pre_candidate, true};
      case 3: return append(term);
      case 4: return Snapshot{term, std::max(entry_id(term), id(1, 1)), configuration()};
      case 5: return AppendReply{term, true, index(), {}};
      case 6: return AppendReply{term, false, index(), entry_id(term)};
      case 7: return Heartbeat{term, index(), Round{below(5)}};
      case 8: return HeartbeatReply{term, Round{below(5)}};
      case 9: return ForwardedProposal{term, {{base::EntryKind::command, nullptr}}};
      case 10: return ForwardedRead{term, ReadToken{below(5)}};
      default: return TimeoutNow{term};
    }
  }

 private:
  bool flag() { return below(2) == 0; }
  base::LogIndex index() {
    const std::uint64_t end = raft_.log().last().index.value() + 3;
    return base::LogIndex(end - below(std::min<std::uint64_t>(end + 1, 8)));
  }
  base::EntryId entry_id(base::Term term) {
    const base::LogIndex at = index();
    if (at == base::LogIndex()) return {};
    if (flag() && at >= raft_.log().last_dropped().index && at <= raft_.log().last().index) return {raft_.log().term_at(at), at};
    return {base::Term(1 + below(term.value())), at};
  }
  Configuration configuration() {
    Configuration drawn;
    for (std::uint64_t one = 1; one <= 4; ++one) {
      const std::uint64_t kind = below(8);
      if (kind > 0) drawn.members.push_back({member(one), kind == 1 || kind == 2, {}, kind >= 2 && kind <= 4, kind == 4});
    }
    return drawn.voter_count() > 0 ? drawn : three_voters();
  }
  Append append(base::Term term) {
    Append drawn{term, entry_id(term), {}, index()};
    base::EntryId last = drawn.previous;
    for (std::uint64_t count = below(4); count > 0; --count) {
      last = {last.term == base::Term() || flag() ? term : last.term, last.index.next()};
      drawn.entries.push_back(entry(last.term.value(), last.index.value()));
      if (below(4) == 0)
        drawn.entries.back() = {last, base::EntryKind::configuration, std::make_shared<std::string>(encode(configuration()))};
    }
    return drawn;
  }

  const std::uint64_t seed_;
  const Raft& raft_;
  std::uint64_t draws_ = 0;
};

TEST_CASE("no sequence of well-formed messages reaches an assertion") {
  std::uint64_t ignored = 0;
  std::uint64_t steps_as_leader = 0;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    CAPTURE(seed);
    RaftFixture test(three_voters(), {1, 1});
    ArbitraryMessages messages(seed, test.raft);
    for (int step = 0; step < 300; ++step) {
      const std::uint64_t from = messages.below(6);
      ignored += test.receive(from, messages.next()).message_ignored ? 1 : 0;
      steps_as_leader += test.raft.role() == Role::leader ? 1 : 0;
      if (messages.below(2) == 0) test.persist_all();
      if (messages.below(8) == 0) test.tick(6);
      if (messages.below(16) == 0) test.raft.drop_through(std::min(test.raft.committed(), test.raft.persisted().index));
    }
  }
  CHECK(ignored > 1000);
  CHECK(steps_as_leader > 1000);
}

}  // namespace
}  // namespace raft
