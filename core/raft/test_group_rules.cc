// The rules of TestGroup for a single step. They report a wrong step at once; the guarantees of figure 3 break only after more bad luck.
#include <algorithm>
#include <variant>

#include "core/raft/test_group.h"

namespace raft {

namespace {

std::string member_text(base::MemberId id) { return "member " + base::to_text(id); }

std::set<base::MemberId> voters_in(const Configuration& configuration, bool wants_outgoing) {
  std::set<base::MemberId> ids;
  for (const Member& one : configuration.members) {
    if (wants_outgoing ? one.is_outgoing : !one.is_learner && !one.is_leaving) ids.insert(one.id);
  }
  return ids;
}

// Whether every quorum of one overlaps every quorum of the other, by the rules of joint consensus.
bool is_one_step(const Configuration& from, const Configuration& to) {
  const bool becomes_joint = !voters_in(to, true).empty();
  if (becomes_joint && !voters_in(from, true).empty()) return false;
  return voters_in(from, false) == voters_in(to, becomes_joint);
}

bool is_quorum_of(const Configuration& configuration, const Quorum& quorum) {
  const auto set_of = [](const std::vector<base::MemberId>& ids) { return std::set(ids.begin(), ids.end()); };
  return set_of(quorum.incoming()) == voters_in(configuration, false) && set_of(quorum.outgoing()) == voters_in(configuration, true);
}

}  // namespace

bool is_test_quorum(const Configuration& configuration, const std::function<bool(base::MemberId)>& has) {
  const auto is_majority = [&has](const std::set<base::MemberId>& ids) {
    return ids.empty() || 2 * static_cast<std::size_t>(std::count_if(ids.begin(), ids.end(), has)) > ids.size();
  };
  return is_majority(voters_in(configuration, false)) && is_majority(voters_in(configuration, true));
}

base::EntryId TestGroup::change_at(base::EntryId id) const {
  const auto known = entries_.find(id);
  return known == entries_.end() ? base::EntryId() : known->second.change;
}

const Configuration& TestGroup::configuration_at(base::EntryId id) const {
  const auto change = changes_.find(change_at(id));
  return change == changes_.end() ? initial_ : change->second;
}

void TestGroup::check_configuration(base::MemberId id, const Configuration& configuration, base::EntryId at, std::string_view where) {
  if (configuration == configuration_at(at)) return;
  fail(member_text(id) + " has another configuration " + std::string(where) + " than the log has at " + base::to_text(at));
}

void TestGroup::check_step(base::MemberId id, Node& node, const Before& before, const Input& input) {
  const Raft& state = raft(id);
  if (state.role() == Role::leader && before.role != Role::leader) check_election(id, node);
  if (state.role() == Role::follower && state.leader() != base::MemberId::none) {
    const auto elected = leaders_.find(state.term());
    if (elected == leaders_.end() || elected->second != state.leader()) fail(member_text(id) + " follows a member that was not elected");
  }
  if (output_.install && output_.install->last.index <= before.committed) fail(member_text(id) + " installs a snapshot of its past");
  if (output_.install) check_configuration(id, output_.install->configuration, output_.install->last, "in a snapshot");
  if (state.log().last() != before.last) {
    check_configuration(id, state.configuration(), state.log().last(), "in force");
    if (!is_quorum_of(state.configuration(), state.quorum())) fail(member_text(id) + " counts other voters than its configuration has");
  }
  check_truncation(id, before);
  check_timer(id, node, before, input);
}

void TestGroup::check_election(base::MemberId id, const Node& node) {
  const base::Term term = raft(id).term();
  const auto has_voted = [&](base::MemberId voter) {
    const auto found = nodes_.find(voter);
    const base::HardState durable = found == nodes_.end() ? base::HardState() : found->second.disk.hard_state;
    return durable.term > term || (durable.term == term && durable.voted_for == id);
  };
  if (is_test_quorum(configuration_at(node.disk.last()), has_voted)) return;
  fail(member_text(id) + " leads term " + base::to_text(term) + " without the durable votes of a quorum");
}

// Only a conflicting entry or a snapshot may remove entries (Raft §5.3).
void TestGroup::check_truncation(base::MemberId id, const Before& before) {
  const Log& log = raft(id).log();
  if (output_.install || log.contains(before.last)) return;
  base::EntryId old = before.last;
  while (old.index > log.last().index) old = entries_.at(old).previous;
  if (log.contains(old)) fail(member_text(id) + " drops " + base::to_text(before.last) + ", which conflicts with nothing");
}

void TestGroup::check_timer(base::MemberId id, Node& node, const Before& before, const Input& input) {
  const Raft& state = raft(id);
  const auto grants_vote = [](const Outbound& outbound) {
    const auto* const reply = std::get_if<VoteReply>(&outbound.message);
    return reply != nullptr && reply->is_granted && !reply->is_pre_vote;
  };
  if (std::any_of(output_.after_persist.begin(), output_.after_persist.end(), grants_vote)) node.ticks_since_vote = 0;
  if (!node.ticks_since_vote) return;
  const bool is_tick = std::holds_alternative<Tick>(input);
  const std::uint32_t ticks = *node.ticks_since_vote += is_tick ? 1 : 0;
  if (state.role() != Role::follower || state.leader() != base::MemberId::none) node.ticks_since_vote.reset();
  if (!is_tick || before.role != Role::follower || state.role() == Role::follower || ticks >= limits_.election_ticks) return;
  const bool is_alone = is_test_quorum(state.configuration(), [id](base::MemberId voter) { return voter == id; });
  if (!is_alone) fail(member_text(id) + " campaigns " + std::to_string(ticks) + " ticks after it voted for another member");
}

// Called once, when a leader appends the entry.
void TestGroup::check_change(base::MemberId id, const base::Entry& entry) {
  const base::Result<Configuration> next = decode_configuration(entry.bytes());
  if (!next) return fail(member_text(id) + " appends an invalid configuration");
  changes_.emplace(entry.id, *next);
  const base::EntryId previous = entries_.at(entry.id).previous;
  const std::string what = member_text(id) + " appends the configuration " + base::to_text(entry.id);
  const base::EntryId earlier = change_at(previous);
  const auto is_committed = [this](base::EntryId one) { return std::binary_search(ledger_.begin(), ledger_.end(), one); };
  if (earlier != base::EntryId() && !is_committed(earlier)) fail(what + " while " + base::to_text(earlier) + " is not committed");
  const auto is_of_term = [&entry](base::EntryId one) { return one.term == entry.id.term; };
  if (std::none_of(ledger_.rbegin(), ledger_.rend(), is_of_term)) fail(what + " before it has committed an entry of its term");
  if (!is_one_step(configuration_at(previous), *next)) fail(what + ", whose quorums need not overlap those of the previous one");
}

}  // namespace raft
