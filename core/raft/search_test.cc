// Property: no sequence of moves within small bounds makes three members break a rule of test_group.h.
// Method: a breadth-first search over the real Raft::step(), so a failure comes with a shortest sequence of moves.
//
// A move is a whole election, one request with its responses, a proposal, or a restart. A request can wait on its link for any time, and the
// responses can be lost. Writes are durable at once and links keep their order; nemesis_test.cc varies those.
// Two states count as one if they have the same leaders, terms, votes, logs, commit indices, progress and messages.
//
// usage: raft_search_test [--deep]
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_set>
#include <variant>
#include <vector>

#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/raft/test_group.h"

namespace raft {
namespace {

constexpr std::uint8_t kSearchMembers = 3;

struct Bounds {
  const char* name;
  std::uint64_t founders;  // the initial voters
  std::uint64_t terms;
  std::uint8_t commands;
  std::uint8_t changes;
  std::uint8_t restarts;
};

constexpr std::array<Bounds, 5> kQuickBounds = {{
    {"one voter", 1, 1, 0, 2, 0},
    {"one voter", 1, 2, 0, 1, 0},
    {"three voters", 3, 1, 1, 1, 0},
    {"three voters", 3, 2, 1, 0, 0},
    {"three voters", 3, 2, 0, 1, 0},
}};
constexpr std::array<Bounds, 3> kDeepBounds = {{
    {"three voters", 3, 2, 0, 1, 1},
    {"three voters", 3, 3, 1, 0, 0},
    {"three voters", 3, 3, 0, 1, 0},
}};

struct Move {
  enum class Kind : std::uint8_t { campaign, deliver, deliver_unanswered, propose, change, restart };
  Kind kind;
  std::uint8_t member;
  std::uint8_t argument;  // campaign: the members that hear it, as bits; deliver: the receiver; change: the new voters, as bits
};

bool has_member(std::uint8_t bits, std::uint64_t id) { return (bits >> (id - 1) & 1U) != 0; }

std::string to_text(const Move& move) {
  std::string set;
  for (std::uint64_t id = 1; id <= kSearchMembers; ++id) set += has_member(move.argument, id) ? " " + std::to_string(id) : "";
  std::string who = "member " + std::to_string(move.member);
  switch (move.kind) {
    case Move::Kind::campaign: return who + " campaigns, heard by" + set;
    case Move::Kind::deliver: return who + " reaches " + std::to_string(move.argument);
    case Move::Kind::deliver_unanswered: return who + " reaches " + std::to_string(move.argument) + ", whose response is lost";
    case Move::Kind::propose: return who + " proposes a command";
    case Move::Kind::change: return who + " proposes the voters" + set;
    case Move::Kind::restart: return who + " restarts";
  }
  return who;
}

class SearchState {
 public:
  explicit SearchState(const Bounds& bounds) : left_(bounds), group_(voters(bounds.founders), limits(), 0) {
    for (std::uint64_t id = bounds.founders + 1; id <= kSearchMembers; ++id) group_.start(member(id));
  }

  std::vector<Move> moves() {
    constexpr std::uint8_t kAll = (1U << kSearchMembers) - 1;
    std::vector<Move> moves;
    for (std::uint8_t id = 1; id <= kSearchMembers; ++id) {
      const Raft& raft = group_.raft(member(id));
      const bool leads = raft.role() == Role::leader;
      // The members are symmetric, so member 1 holds the first election.
      const bool may_campaign = raft.term().value() < left_.terms && (id == 1 || group_.raft(member(1)).term() > base::Term());
      for (std::uint8_t bits = 1; bits <= kAll; ++bits) {
        if (may_campaign && has_member(bits, id)) moves.push_back({Move::Kind::campaign, id, bits});
        if (leads && left_.changes > 0) moves.push_back({Move::Kind::change, id, bits});
      }
      for (std::uint8_t to = 1; to <= kSearchMembers; ++to) {
        if (oldest(member(id), member(to)) == group_.network().end()) continue;
        moves.push_back({Move::Kind::deliver, id, to});
        moves.push_back({Move::Kind::deliver_unanswered, id, to});
      }
      if (leads && left_.commands > 0) moves.push_back({Move::Kind::propose, id, 0});
      if (left_.restarts > 0) moves.push_back({Move::Kind::restart, id, 0});
    }
    return moves;
  }

  void apply(const Move& move) {
    const base::MemberId id = member(move.member);
    switch (move.kind) {
      case Move::Kind::campaign: campaign(id, move.argument); break;
      case Move::Kind::deliver:
      case Move::Kind::deliver_unanswered: deliver(id, member(move.argument), move.kind == Move::Kind::deliver); break;
      case Move::Kind::propose:
        --left_.commands;
        group_.propose(id);
        break;
      case Move::Kind::change: change(id, move.argument); break;
      case Move::Kind::restart:
        --left_.restarts;
        group_.crash(id);
        group_.start(id);
        break;
    }
    persist_all();
    // These are lost: votes after their campaign, appends that a later term has overtaken, and the bare news of a commit.
    std::erase_if(group_.network(), [this](const TestGroup::Envelope& one) {
      const auto* const append = std::get_if<Append>(&one.message);
      const bool is_stale = group_.raft(one.from).role() != Role::leader || group_.raft(one.to).term() > term_of(one.message);
      return append != nullptr ? append->is_news_only || is_stale : !std::holds_alternative<TimeoutNow>(one.message);
    });
  }

  bool is_within_bounds() const {
    const std::vector<base::MemberId> ids = group_.members();
    return std::ranges::all_of(ids, [this](base::MemberId id) { return group_.raft(id).term().value() <= left_.terms; });
  }

  std::uint64_t fingerprint() {
    std::uint64_t sum = 0;
    const auto add = [&sum](auto... numbers) { ((sum = base::mix64(sum, static_cast<std::uint64_t>(numbers))), ...); };
    add(left_.commands, left_.changes, left_.restarts, group_.committed().size());
    for (const base::MemberId id : group_.members()) {
      const Raft& raft = group_.raft(id);
      add(raft.role() == Role::leader, raft.term().value(), raft.hard_state().voted_for.value());
      add(raft.committed().value(), raft.log().last().index.value());
      for (base::LogIndex index(1); index <= raft.log().last().index; index = index.next())
        add(raft.log().term_at(index).value(), base::hash64(raft.log().at(index).bytes(), 0));
      for (const base::MemberId peer : group_.members()) {
        if (const Progress* const one = raft.progress(peer))
          add(one->state(), one->matched().value(), one->next().value(), one->is_paused(limits().flow));
        for (const TestGroup::Envelope& one : group_.network()) {
          if (one.from == id && one.to == peer) add(peer.value(), base::hash64(raft::to_text(one.message), 0));
        }
      }
    }
    return sum;
  }

  const TestGroup& group() const { return group_; }

 private:
  // A follower times out at each tick, and an append carries one command.
  static TestGroup::Limits limits() { return {.election_ticks = 1, .flow = {.append_bytes_max = 1, .in_flight_appends_max = 1}}; }

  std::deque<TestGroup::Envelope>::iterator oldest(base::MemberId from, base::MemberId to) {
    const auto is_on_link = [&](const TestGroup::Envelope& one) { return one.from == from && one.to == to; };
    return std::find_if(group_.network().begin(), group_.network().end(), is_on_link);
  }

  void persist_all() {
    for (const base::MemberId id : group_.members()) {
      while (group_.write_count(id) > 0) group_.persist(id, group_.write_count(id));
    }
  }

  // Returns the messages that `act` causes, instead of sending them.
  template <typename Act>
  std::vector<TestGroup::Envelope> intercept(const Act& act) {
    std::deque<TestGroup::Envelope>& network = group_.network();
    const std::size_t before = network.size();
    act();
    persist_all();
    std::vector<TestGroup::Envelope> caused(network.begin() + static_cast<std::ptrdiff_t>(before), network.end());
    network.resize(before);
    return caused;
  }

  void deliver(base::MemberId from, base::MemberId to, bool is_answered) {
    const auto place = oldest(from, to);
    // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the original is erased
    const TestGroup::Envelope request = *place;
    group_.network().erase(place);
    const std::vector<TestGroup::Envelope> responses = intercept([&] { group_.deliver(request); });
    // After TimeoutNow these are vote requests.
    if (is_answered) exchange(responses, UINT8_MAX);
  }

  // Delivers the messages among `bits`, and the votes that they cause.
  void exchange(std::vector<TestGroup::Envelope> messages, std::uint8_t bits) {
    for (std::size_t i = 0; i < messages.size(); ++i) {
      const TestGroup::Envelope one = messages[i];
      if (!has_member(bits, one.to.value())) continue;
      for (TestGroup::Envelope& caused : intercept([&] { group_.deliver(one); })) {
        if (std::holds_alternative<VoteRequest>(caused.message) || std::holds_alternative<VoteReply>(caused.message))
          messages.push_back(std::move(caused));
        else group_.network().push_back(std::move(caused));
      }
    }
  }

  void campaign(base::MemberId id, std::uint8_t bits) {
    std::erase_if(group_.network(), [id](const TestGroup::Envelope& one) { return one.from == id; });
    for (const base::MemberId one : group_.members()) {
      // A leader steps down at its second tick without a response.
      for (int i = 0; i < 2 && has_member(bits, one.value()) && group_.raft(one).is_led(); ++i) intercept([&] { group_.tick(one); });
    }
    exchange(intercept([&] { group_.tick(id); }), bits);
  }

  void change(base::MemberId id, std::uint8_t bits) {
    --left_.changes;
    Configuration target = voters(kSearchMembers);
    std::erase_if(target.members, [bits](const Member& one) { return !has_member(bits, one.id.value()); });
    group_.step(id, ProposeConfiguration{target});
    if (group_.last_output().proposal_refused) ++left_.changes;
  }

  Bounds left_;
  TestGroup group_;
};

// The queue holds moves instead of states, which would not fit into memory.
bool search(const Bounds& bounds) {
  std::unordered_set<std::uint64_t> seen;
  std::size_t depth = 0;
  for (std::deque<std::vector<Move>> queue(1); !queue.empty(); queue.pop_front()) {
    SearchState state(bounds);
    for (const Move& move : queue.front()) state.apply(move);
    depth = queue.front().size();
    for (const Move& move : state.moves()) {
      SearchState next = state;
      next.apply(move);
      const bool has_failed = !next.group().failure().empty();
      if (!has_failed && (!next.is_within_bounds() || !seen.insert(next.fingerprint()).second)) continue;
      queue.push_back(queue.front());
      queue.back().push_back(move);
      if (!has_failed) continue;
      base::println("{}", next.group().failure());
      for (const Move& one : queue.back()) base::println("  {}", to_text(one));
      base::print("{}", next.group().to_text());
      return false;
    }
  }
  base::println("{} (terms {}, commands {}, changes {}, restarts {}): {} states, up to {} moves", bounds.name, bounds.terms,
                bounds.commands, bounds.changes, bounds.restarts, seen.size(), depth);
  std::fflush(stdout);
  return true;
}

}  // namespace
}  // namespace raft

int main(int argc, char** argv) {
  const bool is_deep = argc > 1 && std::string_view(argv[1]) == "--deep";
  const auto holds = [](const auto& all) { return std::ranges::all_of(all, raft::search); };
  return (is_deep ? holds(raft::kDeepBounds) : holds(raft::kQuickBounds)) ? 0 : 1;
}
