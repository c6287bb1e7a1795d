#include "core/node/maintenance/state_comparison.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace node::inline lockstep_internal {

namespace {

using StatesAtIndex = std::vector<std::pair<base::MemberId, base::Hash128>>;

std::map<base::LogIndex, StatesAtIndex> by_index(const MemberStates& states, const std::set<base::MemberId>& known) {
  std::map<base::LogIndex, StatesAtIndex> all;
  for (const auto& [member, marks] : states) {
    if (known.count(member) > 0) continue;
    for (const auto& [index, state] : marks) all[index].emplace_back(member, state);
  }
  return all;
}

bool are_equal(const StatesAtIndex& states) {
  return std::all_of(states.begin(), states.end(), [&](const auto& one) { return one.second == states.front().second; });
}

StateDifference find_state_difference(base::LogIndex index, const StatesAtIndex& states, std::size_t member_count,
                                      const std::set<base::MemberId>& learners) {
  const std::size_t group_size = member_count - learners.size();
  StateDifference found;
  found.index = index;
  const auto count_of = [&](const base::Hash128& state) {
    const auto agrees = [&](const auto& one) { return one.second == state && !learners.contains(one.first); };
    return static_cast<std::size_t>(std::count_if(states.begin(), states.end(), agrees));
  };
  const bool has_majority =
      std::any_of(states.begin(), states.end(), [&](const auto& one) { return count_of(one.second) * 2 > group_size; });
  for (const auto& [member, state] : states) {
    found.states += (found.states.empty() ? "" : ", ") + to_text(member) + ": " + to_text(state);
    if (has_majority && found.member == base::MemberId::none && count_of(state) * 2 <= group_size) found.member = member;
  }
  found.is_certain = has_majority || states.size() == member_count;
  return found;
}

// Whether the majority against `found.member` remains without the copies that may have been made after the members began to differ.
bool has_independent_majority(const StateDifference& found, const StatesAtIndex& at_index, const MemberStates& states,
                              const CopiedStates& copies, std::size_t group_size, const std::set<base::MemberId>& learners) {
  base::LogIndex last_equal;
  for (const auto& other : states) {
    if (other.first != found.member) last_equal = std::max(last_equal, last_equal_index({other, *states.find(found.member)}, {}));
  }
  StatesAtIndex independent = at_index;
  std::erase_if(independent, [&](const auto& one) {
    return one.first != found.member && copies.contains(one.first) && copies.at(one.first) > last_equal;
  });
  return find_state_difference(found.index, independent, group_size, learners).member == found.member;
}

}  // namespace

// A difference persists, so any index that shows it will do. Prefer the one that most members remember, and then the newest.
std::optional<StateDifference> find_difference(const MemberStates& states, std::size_t group_size, const std::set<base::MemberId>& known,
                                               const std::set<base::MemberId>& learners, const CopiedStates& copies) {
  const std::map<base::LogIndex, StatesAtIndex> all = by_index(states, known);
  const std::pair<const base::LogIndex, StatesAtIndex>* best = nullptr;
  for (const auto& one : all) {
    if (are_equal(one.second)) continue;
    if (best == nullptr || one.second.size() >= best->second.size()) best = &one;
  }
  if (best == nullptr) return std::nullopt;

  StateDifference found = find_state_difference(best->first, best->second, group_size, learners);
  if (found.member != base::MemberId::none && !has_independent_majority(found, best->second, states, copies, group_size, learners)) {
    found.member = base::MemberId::none;
    found.is_certain = best->second.size() == group_size;
    found.states += "; the majority rests on a member that has installed a snapshot";
  }
  return found;
}

std::set<base::MemberId> agreeing_majority(const MemberStates& states, const std::set<base::MemberId>& voters) {
  std::set<base::MemberId> majority;
  for (const auto& [index, at_index] : by_index(states, {})) {
    std::map<std::string, std::set<base::MemberId>> by_state;
    std::size_t count = 0;
    for (const auto& [member, state] : at_index) {
      if (voters.contains(member) && by_state[to_text(state)].insert(member).second) ++count;
    }
    if (2 * count <= voters.size()) continue;
    majority.clear();
    for (const auto& [state, members] : by_state) {
      if (2 * members.size() > voters.size()) majority = members;
    }
  }
  return majority;
}

base::LogIndex last_equal_index(const MemberStates& states, const std::set<base::MemberId>& known) {
  const auto count = std::count_if(states.begin(), states.end(), [&](const auto& one) { return !known.contains(one.first); });
  base::LogIndex last;
  for (const auto& [index, at_index] : by_index(states, known)) {
    if (std::ssize(at_index) == count && are_equal(at_index)) last = index;
  }
  return last;
}

std::optional<StateDifference> recorded_difference(io::ReplayHook& replay_hook, std::optional<StateDifference> found) {
  if (!replay_hook.verdict(found.has_value())) return std::nullopt;
  if (!found) found.emplace();
  found->index = base::LogIndex(replay_hook.number(found->index.value()));
  found->member = base::MemberId(replay_hook.number(found->member.value()));
  found->is_certain = replay_hook.verdict(found->is_certain);
  found->states = replay_hook.text(std::move(found->states));
  return found;
}

}  // namespace node
