#include "sim/oracles/cluster_view.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace sim::inline lockstep_internal {

void ClusterView::on_event(std::uint32_t number, const io::Event& event, base::Duration now) {
  Member& member = members_[number];
  if (const auto* const appended = std::get_if<io::Appended>(&event)) {
    if (member.last <= member.committed) member.commit_waits_since = now;
    member.last = appended->id.index;
  } else if (const auto* const committed = std::get_if<io::Committed>(&event)) {
    member.committed = committed->id.index;
    member.commit_waits_since = now;
  } else if (const auto* const applied = std::get_if<io::Applied>(&event)) {
    member.applied = applied->id.index;
    member.applied_at = now;
  } else if (const auto* const taken = std::get_if<io::PartTaken>(&event)) {
    // A member that stays without a leader through several terms has had none since the first.
    if (taken->leader != base::MemberId::none || member.leader != base::MemberId::none)
      member.previous_role_since = std::exchange(member.role_since, now);
    member.term = taken->term;
    member.is_leader = taken->part == io::Part::leader;
    member.leader = taken->leader;
    if (taken->term > highest_term_) highest_term_since_ = now;
    highest_term_ = std::max(highest_term_, taken->term);
  } else if (const auto* const truncated = std::get_if<io::LogTruncated>(&event)) {
    member.dropped = truncated->through;
    member.truncated_at = now;
  } else if (const auto* const replaced = std::get_if<io::LogReplaced>(&event)) {
    member.dropped = member.last = member.committed = replaced->last.index;
  } else if (const auto* const installed = std::get_if<io::Installed>(&event)) {
    member.applied = installed->last.index;
    member.applied_at = now;
  } else if (const auto* const recovered = std::get_if<io::Recovered>(&event)) {
    member.id = recovered->self;
    member.is_first_start = !has_run_[number] && recovered->last.index == base::LogIndex();
    has_run_[number] = true;
    member.dropped = recovered->first_kept.previous();
    member.last = recovered->last.index;
    member.committed = member.applied = recovered->store.applied;
    member.role_since = member.previous_role_since = now;
    member.commit_waits_since = member.applied_at = member.truncated_at = now;
  }
}

void ClusterView::on_down(std::uint32_t member) {
  members_[member] = {};
  has_run_[member] = true;
}

std::optional<std::uint32_t> ClusterView::leader() const {
  for (std::uint32_t number = 0; number < kMembersMax; ++number) {
    if (members_[number].is_leader && members_[number].term == highest_term_) return number;
  }
  return std::nullopt;
}

bool ClusterView::follows(std::uint32_t member, std::uint32_t leader) const {
  return members_[member].leader == members_[leader].id && members_[member].term == members_[leader].term;
}

std::optional<std::uint32_t> ClusterView::number_of(base::MemberId id) const {
  for (std::uint32_t number = 0; id != base::MemberId::none && number < kMembersMax; ++number) {
    if (members_[number].id == id) return number;
  }
  return std::nullopt;
}

}  // namespace sim
