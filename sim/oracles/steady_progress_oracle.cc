#include "sim/oracles/steady_progress_oracle.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "sim/exemptions.h"
#include "sim/report/words.h"

namespace sim::inline lockstep_internal {

namespace {

// A member campaigns within two election timeouts. The others may reject that pre-vote because their timers run a little behind, but not
// the next one.
constexpr int kTimeoutsUntilElection = 4;
// A split vote is repeated by chance. Ten in a row are not chance.
constexpr int kTimeoutsUntilLeader = 20;
// Under load a member is seldom exactly up to date at a look.
constexpr base::Duration kBehindAfter = std::chrono::milliseconds(300);
// A simulated store has a few hundred kilobytes.
constexpr base::Duration kSnapshotInstalledWithin = std::chrono::seconds(5);

}  // namespace

void SteadyProgressOracle::sample_cluster(base::Duration now) {
  const std::optional<std::uint32_t> leader = view_.leader();
  if (!leader) return check_election(now);
  leaderless_since_ = now;
  const base::Duration free_from = std::max(hindrances_.quorum_free_from(*leader) + kReconnectedWithin, view_[*leader].role_since);
  check_commit(*leader, free_from, now);
  for (const std::uint32_t member : hindrances_.members()) check_member(member, *leader, free_from, now);
}

void SteadyProgressOracle::check_election(base::Duration now) {
  const base::Duration election_limit = kTimeoutsUntilElection * rules_.election_timeout + 2 * rules_.heartbeat_interval;
  if (now - leaderless_since_ <= election_limit) return;
  const std::vector<std::uint32_t> quorum = hindrances_.freest_quorum();
  base::Duration since = std::max(hindrances_.free_from(quorum) + kReconnectedWithin, leaderless_since_);
  for (const std::uint32_t member : quorum) {
    // A hindered member may have reached a higher term that the quorum knows nothing of.
    const std::optional<std::uint32_t> followed = view_.number_of(view_[member].leader);
    if (followed && view_[*followed].is_leader) return;
    // The heartbeats of a leader that has stepped down may still be arriving.
    if (followed) since = std::max(since, hindrances_.slow_until(member, *followed));
    if (view_[member].leader == base::MemberId::none) since = std::max(since, view_[member].role_since);
  }
  if (now - since > kTimeoutsUntilLeader * rules_.election_timeout)
    return report(quorum.front(), "and its quorum elected no leader", now - since);
  since = std::max(since, view_.highest_term_since());
  if (now - since > election_limit) report(quorum.front(), "and its quorum had no leader and started no election", now - since);
}

void SteadyProgressOracle::check_commit(std::uint32_t leader, base::Duration free_from, base::Duration now) {
  const ClusterView::Member& state = view_[leader];
  if (state.committed >= state.last) return;
  // The quorum may include a member that needs a snapshot first.
  const auto needs_snapshot = [&](std::uint32_t voter) { return hindrances_.is_up(voter) && view_[voter].last < state.dropped; };
  if (std::ranges::any_of(hindrances_.voters(), needs_snapshot) && hindrances_.free_from(hindrances_.voters()) > free_from &&
      findings_.exempt(Exemption::commit_waits_for_snapshot))
    return;
  const base::Duration stall = now - std::max(free_from, state.commit_waits_since);
  if (stall > kStallMax) report(leader, "is the leader, but committed none of its waiting entries", stall);
}

void SteadyProgressOracle::check_member(std::uint32_t member, std::uint32_t leader, base::Duration free_from, base::Duration now) {
  const ClusterView::Member& state = view_[member];
  const bool has_applied_all = state.applied >= view_[leader].committed;
  if (has_applied_all) applied_all_at_[member] = now;
  if (has_applied_all && state.is_ready && view_.follows(member, leader)) current_at_[member] = now;
  const base::Duration connected_at = hindrances_.pair_free_from(leader, member) + kReconnectedWithin;
  base::Duration since = std::max({free_from, connected_at, current_at_[member]});
  if (connected_at >= now || now - current_at_[member] > kBehindAfter) behind_at_[member] = now;
  if (since >= now) return;
  if (!view_.follows(member, leader)) {
    if (now - since > kStallMax) report(member, "did not follow the leader", now - since);
    return;
  }
  since = std::max(since, state.applied_at);
  if (state.last < view_[leader].dropped || state.applied < state.dropped) {
    if (now - since <= kSnapshotInstalledWithin) return;
    // Transfers to hindered members may use all of the leader's places for snapshots.
    since = std::max(since, hindrances_.free_from(hindrances_.members()) + kReconnectedWithin);
    if (now - since > kSnapshotInstalledWithin) report(member, "needs a snapshot, but installed none", now - since);
    else findings_.exempt(Exemption::snapshot_waits_for_others);
  } else if (!has_applied_all) {
    since = std::max(since, applied_all_at_[member]);
    if (now - since > kStallMax) report(member, "applied none of the committed entries", now - since);
  } else {
    if (now - since <= kStallMax) return;
    const bool was_other_hindered = hindrances_.free_from(hindrances_.members()) > hindrances_.member_free_from(member);
    const bool may_be_checking = !state.is_first_start && now - since <= rules_.initial_check_timeout;
    if (may_be_checking && was_other_hindered && findings_.exempt(Exemption::initial_check_waits_for_all)) return;
    // Before any member is ready, the leader of a new cluster waits for each founder's feature level (core/node/cluster/founding.h).
    if (std::ranges::none_of(hindrances_.members(), [this](std::uint32_t one) { return view_[one].is_ready; }))
      since = std::max(since, hindrances_.free_from(hindrances_.members()) + kReconnectedWithin);
    if (now - since > kStallMax) report(member, "did not become ready", now - since);
    else findings_.exempt(Exemption::founding_waits_for_all);
  }
}

base::Duration SteadyProgressOracle::served_from(const ClientWait& wait, std::uint32_t member, std::uint32_t leader,
                                                 base::Duration began_at) const {
  const auto connected_at = [&](base::Duration free_from) {
    return std::max(std::max(free_from, hindrances_.clients_free_from()) + kReconnectedWithin, view_[leader].role_since);
  };
  switch (wait.needs) {
    case ClientWait::Needs::quorum: break;
    case ClientWait::Needs::voters:
      return connected_at(hindrances_.without_change_since(began_at).free_from(hindrances_.voters())) + kHealthyAfter;
    case ClientWait::Needs::all_members: return connected_at(hindrances_.free_from(hindrances_.members())) + kHealthyAfter;
  }
  // The member gets time to catch up, which check_member() limits.
  const base::Duration free_from = std::max(hindrances_.quorum_free_from(leader), hindrances_.pair_free_from(leader, member));
  return std::max(connected_at(free_from), behind_at_[member]);
}

void SteadyProgressOracle::on_waited(const ClientWait& wait, base::Duration now) {
  const std::optional<std::uint32_t> leader = view_.leader();
  const base::Duration limit = kStallMax + wait.allowance;
  if (!leader || (wait.failure.empty() && wait.waited <= limit)) return;
  const bool has_client = wait.member != ClientWait::kLeader;
  const std::uint32_t member = has_client ? wait.member : *leader;
  if (std::ranges::count(hindrances_.voters(), member) == 0) return;  // only voters serve all requests
  if (!rules_.judges_clients && has_client && findings_.exempt(Exemption::waits_with_memory_limit)) return;
  const base::Duration began_at = now - wait.waited - wait.lead_time;
  base::Duration since = served_from(wait, member, *leader, began_at);
  // A refusal may have been on its way while the member learned of the leader.
  const bool began_later = began_at >= since + kBehindAfter;
  const std::string client = has_client ? "client " + std::to_string(wait.client) : "its clients";
  if (began_later && !wait.failure.empty()) {
    return findings_.report(VerdictKind::liveness, kName,
                            client + " did not get " + std::string(wait.what) + " from " + member_name(member) +
                                ", although nothing hindered that: " + std::string(wait.failure));
  }
  if (std::min(wait.waited, now - since) <= limit) return;
  if (!began_later && wait.may_be_dropped && findings_.exempt(Exemption::progress_request_dropped)) return;
  if (!began_later && !wait.survives_election && findings_.exempt(Exemption::write_lost_in_election)) since += rules_.request_timeout;
  const base::Duration stall = std::min(wait.waited, now - since);
  if (stall > limit) report(member, "let " + client + " wait for " + std::string(wait.what), stall);
}

void SteadyProgressOracle::on_log_full(std::uint32_t member, base::Duration now) {
  base::Duration& since = log_full_since_[member];
  if (since <= view_[member].truncated_at) since = now;
  const std::optional<std::uint32_t> leader = view_.leader();
  if (!leader || std::ranges::count(hindrances_.members(), member) == 0) return;
  base::Duration free_from = std::max(hindrances_.quorum_free_from(*leader) + kReconnectedWithin, view_[*leader].role_since);
  if (member != *leader) free_from = std::max(free_from, behind_at_[member]);
  const base::Duration stall = now - std::max(since, free_from);
  if (stall > kStallMax) report(member, "refused writes without truncating its full log", stall);
}

void SteadyProgressOracle::report(std::uint32_t member, const std::string& what, base::Duration lasting) {
  findings_.report(VerdictKind::liveness, kName,
                   "member " + member_name(member) + " " + what + " for " + seconds_text(lasting) + ", although nothing hindered it",
                   Subject{{}, member_name(member), {}});
}

}  // namespace sim
