#include "sim/oracles/needless_recovery_oracle.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "core/base/mark.h"
#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

namespace {

// More than the log needs for an entry besides its command, in memory or on disk.
constexpr std::uint64_t kEntryOverheadBytes = 200;

// The paths that no load can make a cluster take. Those of elections and snapshots have rules of their own.
bool is_recovery_probe(base::Mark probe) {
  using enum base::Mark;
  constexpr base::Mark kProbes[] = {peer_silent,       lane_opened_anew, read_asked_again,   passed_on_forgotten, disk_hands_over,
                                    transfer_given_up, written_and_lost, conflict_truncated, promise_never_sent,  pre_vote_refused_as_led};
  return std::ranges::count(kProbes, probe) > 0;
}

// Returns whether this counter of MemberStats::trouble counts a failure that load alone cannot cause.
bool is_recovery_counter(std::string_view name) {
  constexpr std::string_view kCounters[] = {"etcd_network_disconnected_peers_total", "etcd_network_peer_received_failures_total",
                                            "etcd_network_peer_sent_failures_total", "etcd_server_heartbeat_send_failures_total",
                                            "etcd_server_read_indexes_failed_total"};
  return std::ranges::count(kCounters, name.substr(0, name.find('{'))) > 0;
}

}  // namespace

bool NeedlessRecoveryOracle::is_current(std::uint32_t member, std::uint32_t leader, base::Duration now) const {
  const base::Duration connected_at = hindrances_.pair_free_from(leader, member) + kReconnectedWithin;
  return connected_at <= now && followers_[member].current_at >= std::max(connected_at, view_[leader].role_since);
}

// A leader that nothing can rightly depose. A hindered member may still receive pre-votes that were granted before the leader's quorum was
// free. So each member must have been current since then, or must have lost those pre-votes in a restart.
std::optional<std::uint32_t> NeedlessRecoveryOracle::stable_leader(base::Duration now) const {
  const std::optional<std::uint32_t> leader = view_.leader();
  if (!leader) return std::nullopt;
  const base::Duration stable_from =
      std::max(hindrances_.quorum_free_from(*leader) + kReconnectedWithin, view_[*leader].role_since + rules_.election_timeout);
  const auto has_no_old_votes = [&](std::uint32_t voter) {
    return !hindrances_.is_up(voter) || followers_[voter].current_at >= stable_from;
  };
  return stable_from <= now && std::ranges::all_of(hindrances_.voters(), has_no_old_votes) ? leader : std::nullopt;
}

bool NeedlessRecoveryOracle::is_quiet(base::Duration now) const {
  const std::optional<std::uint32_t> leader = stable_leader(now);
  if (!leader || hindrances_.free_from(hindrances_.members()) + kReconnectedWithin > now) return false;
  return std::ranges::all_of(hindrances_.members(), [&](std::uint32_t member) { return is_current(member, *leader, now); });
}

void NeedlessRecoveryOracle::sample_cluster(base::Duration now) {
  const std::optional<std::uint32_t> leader = view_.leader();
  if (!leader) return;
  for (const std::uint32_t member : hindrances_.members()) {
    const bool is_connected = hindrances_.pair_free_from(*leader, member) + kReconnectedWithin <= now;
    if (!is_connected || !view_.follows(member, *leader) || view_[member].applied < committed_at_last_look_) continue;
    Follower& follower = followers_[member];
    follower.known = follower.term == view_[*leader].term ? follower.known_next : base::LogIndex();
    follower.known_next = view_[member].applied;
    follower.term = view_[*leader].term;
    follower.current_at = now;
    follower.snapshot_begun_at.reset();
  }
  committed_at_last_look_ = view_[*leader].committed;
}

void NeedlessRecoveryOracle::on_event(std::uint32_t member, const io::Event& event, base::Duration now) {
  if (const auto* const appended = std::get_if<io::Appended>(&event)) {
    const auto index = static_cast<std::size_t>(appended->id.index.value());
    entry_bytes_.resize(std::max(entry_bytes_.size(), index + 1));
    entry_bytes_[index] = std::max<std::uint64_t>(entry_bytes_[index], appended->bytes.size());
  } else if (const auto* const taken = std::get_if<io::PartTaken>(&event)) {
    on_role(member, *taken, now);
  } else if (const auto* const answer = std::get_if<io::AppendAnswered>(&event); answer != nullptr && !answer->is_accepted) {
    const std::optional<std::uint32_t> leader = stable_leader(now);
    if (leader && answer->to == view_[*leader].id && is_current(member, *leader, now))
      report(member, "rejected the leader's entries, although it was up to date and no message was lost");
  } else if (const auto* const begun = std::get_if<io::SnapshotBegun>(&event)) {
    if (const std::optional<std::uint32_t> to = view_.number_of(begun->to)) on_snapshot(member, *to, now);
  } else if (const auto* const ended = std::get_if<io::SnapshotEnded>(&event); ended != nullptr && !ended->is_complete) {
    const std::optional<std::uint32_t> to = view_.number_of(ended->to);
    const std::optional<base::Duration> begun_at = to ? followers_[*to].snapshot_begun_at : std::nullopt;
    if (begun_at && view_.leader() == member && hindrances_.pair_free_from(member, *to) + kReconnectedWithin <= *begun_at)
      report(*to, "did not get its snapshot, although nothing hindered the transfer");
  } else if (std::holds_alternative<io::Recovered>(event)) {
    followers_[member].snapshot_begun_at.reset();
  }
}

void NeedlessRecoveryOracle::on_role(std::uint32_t member, const io::PartTaken& taken, base::Duration now) {
  if (handover_ && taken.term > view_.highest_term()) {
    const Handover handover = *std::exchange(handover_, std::nullopt);
    if (!taken.is_asked && hindrances_.free_from(handover.others) < handover.begun_at)
      report(handover.leader, "was the leader and was shut down gracefully, but did not hand over to a follower that was up to date");
  }
  const std::optional<std::uint32_t> leader = stable_leader(now);
  if (!leader || taken.is_asked) return;
  if (taken.term > view_[*leader].term) {
    report(member, "began a new term, although nothing hindered the leader " + member_name(*leader) + " and its quorum");
  } else if (member == *leader) {
    report(member, "stepped down as leader, although nothing hindered it and its quorum");
  } else if (taken.leader == base::MemberId::none && is_current(member, *leader, now)) {
    report(member, "gave up on the leader " + member_name(*leader) + ", although nothing hindered the two");
  }
}

void NeedlessRecoveryOracle::on_snapshot(std::uint32_t leader, std::uint32_t member, base::Duration now) {
  Follower& follower = followers_[member];
  const std::optional<base::Duration> previous = std::exchange(follower.snapshot_begun_at, now);
  const ClusterView::Member& sender = view_[leader];
  if (view_.leader() != leader || hindrances_.member_free_from(member) >= Hindrances::kForever) return;
  if (previous && *previous > sender.role_since && hindrances_.pair_free_from(leader, member) + kReconnectedWithin <= *previous) {
    return report(member, "was sent a second snapshot, although nothing hindered the first");
  }
  const bool is_known = follower.term == sender.term && follower.known > base::LogIndex();
  if (!is_known && findings_.exempt(Exemption::snapshot_for_unknown_follower)) return;
  if (hindrances_.member_free_from(leader) > follower.current_at) return;
  const std::string missed = " (" + base::to_text(follower.known.next()) + " to " + base::to_text(sender.last) + ")";
  if (sender.dropped <= follower.known) report(member, "was sent a snapshot, although the leader has all entries that it lacks" + missed);
  else if (should_retain_after(follower.known, sender.last))
    report(member, "was sent a snapshot, because the leader has not retained the few entries that it lacks" + missed);
}

bool NeedlessRecoveryOracle::should_retain_after(base::LogIndex index, base::LogIndex last) const {
  if (last.since(index) >= rules_.retained_entries) return false;
  std::uint64_t bytes = 0;
  for (std::uint64_t at = index.value(); at <= last.value() && at < entry_bytes_.size(); ++at)
    bytes += entry_bytes_[at] + kEntryOverheadBytes;
  return bytes < rules_.retained_bytes;
}

void NeedlessRecoveryOracle::on_shutdown(std::uint32_t member, base::Duration now) {
  if (stable_leader(now) != member) return;
  // The leader should choose one of these, and with its own vote they must be a quorum.
  std::vector<std::uint32_t> others;
  std::ranges::copy_if(hindrances_.voters(), std::back_inserter(others),
                       [&](std::uint32_t voter) { return voter != member && is_current(voter, member, now); });
  // It cannot know of a hindrance that has only just begun.
  const auto was_current_lately = [&](std::uint32_t voter) { return now - followers_[voter].current_at < 2 * rules_.election_timeout; };
  const auto current_lately = static_cast<std::size_t>(std::ranges::count_if(hindrances_.voters(), was_current_lately));
  if (!others.empty() && others.size() >= hindrances_.voters().size() / 2 && current_lately == others.size() + 1)
    handover_ = {member, now, std::move(others)};
  else if (hindrances_.voters().size() > 1) findings_.exempt(Exemption::handover_beside_lagging_voter);
}

void NeedlessRecoveryOracle::on_io_failure(std::uint32_t member, std::string_view error, base::Duration now) {
  if (hindrances_.member_free_from(member) + kReconnectedWithin <= now)
    report(member, "ended its process, although its disk has no fault: " + std::string(error));
}

void NeedlessRecoveryOracle::on_probe(std::uint32_t member, base::Mark probe, base::Duration now) {
  if (probe == base::Mark::watch_without_leader) return on_stream_ended(member, now);
  if (is_recovery_probe(probe) && is_quiet(now))
    report(member, "took the recovery path " + std::string(base::to_text(probe)) + ", although nothing hindered the cluster");
}

// A member ends the streams that require a leader when it has had none at three checks in a row, an election timeout apart.
void NeedlessRecoveryOracle::on_stream_ended(std::uint32_t member, base::Duration now) {
  const ClusterView::Member& state = view_[member];
  const bool had_stable_leader = state.role_since - state.previous_role_since > 2 * rules_.election_timeout;
  const bool has_just_lost_it = state.leader == base::MemberId::none && now - state.role_since < rules_.election_timeout;
  if (had_stable_leader && has_just_lost_it && hindrances_.member_free_from(member) <= state.previous_role_since)
    report(member, "ended a watch stream for lack of a leader, although it had lost its leader only just before");
}

void NeedlessRecoveryOracle::on_counters(std::uint32_t member, MemberStats stats, base::Duration now) {
  Follower& follower = followers_[member];
  const std::optional<base::Duration> before_at = std::exchange(follower.counted_at, now);
  const MemberStats before = std::exchange(follower.counters, std::move(stats));
  const base::Duration quiet_from = std::max(hindrances_.free_from(hindrances_.members()) + kReconnectedWithin, view_.highest_term_since());
  if (!before_at || *before_at < quiet_from) return;
  for (const auto& [name, value] : follower.counters.trouble) {
    const auto old = before.trouble.find(name);
    if (is_recovery_counter(name) && value > (old == before.trouble.end() ? 0 : old->second))
      return report(member, "counted an error in " + name + ", although nothing hindered the cluster");
  }
}

void NeedlessRecoveryOracle::report(std::uint32_t member, const std::string& what) {
  findings_.safety(kName, "member " + member_name(member) + " " + what, Subject{{}, member_name(member), {}});
}

}  // namespace sim
