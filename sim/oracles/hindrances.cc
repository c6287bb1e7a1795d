#include "sim/oracles/hindrances.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/assert.h"
#include "sim/links.h"

namespace sim::inline lockstep_internal {

namespace {

// The longest time that one call takes on a slow disk (io/sim/faults.h), for a write and the sync after it.
constexpr base::Duration kSlowCallsEndWithin = std::chrono::seconds(2);
// A member declines snapshots for this long after one has filled its disk (core/replica/incoming_snapshot.cc).
constexpr base::Duration kFullDiskPause = std::chrono::seconds(10);
// How long a crash waits for its moment (sim/member.cc).
constexpr base::Duration kCrashStrikesWithin = std::chrono::seconds(3);

}  // namespace

std::uint32_t Hindrances::number_of(std::string_view member) {
  ASSERT(member.size() == 2);
  const auto number = static_cast<std::uint32_t>(member[1] - '1');
  ASSERT(number < kMembersMax);
  return number;
}

void Hindrances::set_members(std::vector<std::uint32_t> voters, std::vector<std::uint32_t> learners) {
  voters_ = std::move(voters);
  members_ = std::move(learners);
  members_.insert(members_.end(), voters_.begin(), voters_.end());
}

void Hindrances::on_action(const Action& action, base::Duration now) {
  const base::Duration until = now + action.delay + action.lasting;
  switch (action.kind) {
    case ActionKind::power_loss:
    case ActionKind::process_kill:
      if (action.moment != Moment::any) hinder_member(action.member, now + kCrashStrikesWithin);
      return;
    case ActionKind::process_stop:  // like a crash, it takes effect through on_down()
    case ActionKind::wall_jump:     // timeouts must use the monotonic clock
      return;
    case ActionKind::disk_full: return hinder_member(action.member, until + kFullDiskPause);
    case ActionKind::pause:
    case ActionKind::no_descriptors:
    case ActionKind::clock_drift: return hinder_member(action.member, until);
    case ActionKind::disk_hang: return hinder_member(action.member, until + kSlowCallsEndWithin);
    // A member may run into the damage at any later time.
    case ActionKind::bit_rot:
    case ActionKind::misdirected_write:
    case ActionKind::lost_disk: return hinder_member(action.member, kForever);
    case ActionKind::cut_link: return hinder_clients(until);
    case ActionKind::partition:
      for (const auto& [from, to] : cut_by(action, kMembersMax)) hinder_link(from, to, until);
      return;
    case ActionKind::slow_links:
      for (const std::uint32_t other : action.others) slow_until_[action.member][other] = std::max(slow_until(action.member, other), until);
      [[fallthrough]];
    case ActionKind::reset_links:
    case ActionKind::one_way_dial:
      for (const std::uint32_t other : action.others) hinder_link(action.member, other, until);
      return;
    case ActionKind::cut_leader: break;
  }
  ASSERT(false && "the engine turns cut_leader into a partition");
}

void Hindrances::hinder_member(std::uint32_t member, base::Duration until) {
  member_until_[member] = std::max(member_until_[member], until);
}

void Hindrances::hinder_clients(base::Duration until) { clients_until_ = std::max(clients_until_, until); }

void Hindrances::hinder_cluster(base::Duration until) { cluster_until_ = std::max(cluster_until_, until); }

void Hindrances::hinder_by_change(base::Duration now, base::Duration until) {
  if (now > change_until_) {
    previous_change_until_ = change_until_;
    change_began_at_ = now;
  }
  change_until_ = std::max(change_until_, until);
}

Hindrances Hindrances::without_change_since(base::Duration since) const {
  Hindrances others = *this;
  if (change_began_at_ >= since) others.change_until_ = previous_change_until_;
  return others;
}

void Hindrances::hinder_link(std::uint32_t one, std::uint32_t other, base::Duration until) {
  link_until_[one][other] = link_until_[other][one] = std::max(link_until_[one][other], until);
}

void Hindrances::prolong_links(base::Duration since, base::Duration until) {
  for (std::uint32_t member = 0; member < kMembersMax; ++member) {
    for (auto* const links : {&link_until_[member], &slow_until_[member]}) {
      for (base::Duration& link : *links) {
        if (link >= since) link = std::max(link, until);
      }
    }
  }
}

base::Duration Hindrances::member_free_from(std::uint32_t member) const {
  return std::max({cluster_until_, change_until_, member_until_[member], up_since_[member].value_or(kForever)});
}

base::Duration Hindrances::pair_free_from(std::uint32_t one, std::uint32_t other) const {
  return std::max({member_free_from(one), member_free_from(other), link_until_[one][other]});
}

base::Duration Hindrances::quorum_free_from(std::uint32_t leader) const {
  if (std::ranges::count(voters_, leader) == 0) return kForever;
  std::vector<base::Duration> pairs;
  pairs.reserve(voters_.size());
  for (const std::uint32_t voter : voters_) pairs.push_back(pair_free_from(leader, voter));
  std::sort(pairs.begin(), pairs.end());
  return pairs[voters_.size() / 2];
}

base::Duration Hindrances::free_from(const std::vector<std::uint32_t>& members) const {
  base::Duration from = members.empty() ? kForever : base::Duration();
  for (const std::uint32_t one : members) {
    for (const std::uint32_t other : members) from = std::max(from, pair_free_from(one, other));
  }
  return from;
}

std::vector<std::uint32_t> Hindrances::freest_quorum() const {
  std::vector<std::uint32_t> best;
  for (unsigned subset = 1; subset < 1U << voters_.size(); ++subset) {
    if (static_cast<std::size_t>(std::popcount(subset)) != voters_.size() / 2 + 1) continue;
    std::vector<std::uint32_t> quorum;
    for (std::size_t i = 0; i < voters_.size(); ++i) {
      if ((subset >> i & 1U) != 0) quorum.push_back(voters_[i]);
    }
    if (best.empty() || free_from(quorum) < free_from(best)) best = std::move(quorum);
  }
  return best;
}

}  // namespace sim
