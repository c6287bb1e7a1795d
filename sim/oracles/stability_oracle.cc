#include "sim/oracles/stability_oracle.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <variant>

#include "core/base/mark.h"
#include "sim/exemptions.h"

namespace sim::inline lockstep_internal {

namespace {

std::string figure_text(double value) {
  std::string text = std::to_string(value);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text;
}

}  // namespace

bool is_trouble(base::Mark mark) {
  using enum base::Mark;
  constexpr base::Mark kTrouble[] = {
      // elections
      pre_vote_refused_as_led, vote_refused_as_led, pre_vote_refused_for_log, vote_refused_for_log, vote_refused_as_given,
      vote_given_up_own_campaign, election_lost, election_split, campaign_waits_for_own_vote, candidate_met_leader, leader_met_later_term,
      leader_without_quorum, transfer_waits_for_log, transfer_given_up, campaign_was_asked, proposal_while_handing_over, disk_hands_over,
      // retransmissions and wasted work
      conflict_truncated, append_rejected_again, rejection_was_old, written_and_lost, entries_recalled, recall_failed, snapshot_was_here,
      snapshot_replaced_longer_log, snapshot_was_old, append_without_room, passed_on_forgotten, write_replaced_in_queue, promise_never_sent,
      read_asked_again, message_lost_for_room, snapshot_waits_for_another, snapshot_not_taken, snapshot_failed, snapshot_needless,
      snapshot_declined, snapshot_declined_busy, snapshot_outlived_by_log, log_cut_under_snapshot, snapshot_address_again, snapshot_stalled,
      snapshot_receiver_silent, snapshot_sender_silent, snapshot_sink_failed,
      // throttled or rejected requests; SteadyProgressOracle judges the log's two gates, which leases that expire together can close
      proposal_beyond_uncommitted, proposals_slowed, answer_waits_for_memory, stream_waits_for_memory, call_refused_for_memory,
      connection_ended_for_memory, peer_silent, lane_opened_anew, watch_without_leader,
      // disks
      log_segment_put_off, log_spare_given_up, log_failed_idle, store_without_space, store_snapshot_cut_off};
  return std::find(std::begin(kTrouble), std::end(kTrouble), mark) != std::end(kTrouble);
}

void StabilityOracle::on_start(std::string_view member) {
  if (at_rest_.count(member) > 0) report_violation(member, "restarted");
}

void StabilityOracle::on_event(std::string_view member, const io::Event& event) {
  const auto rest = at_rest_.find(member);
  if (rest == at_rest_.end()) return;
  if (const auto* const taken = std::get_if<io::PartTaken>(&event)) {
    report_violation(member, "changed its role or leader in term " + base::to_text(taken->term));
  } else if (rest->second.is_beside_broken && findings_.exempt(Exemption::idle_beside_broken)) {
    return;
  } else if (std::holds_alternative<io::SnapshotBegun>(event)) {
    report_violation(member, "sent a snapshot to a member that is up to date");
  } else if (const auto* const answer = std::get_if<io::AppendAnswered>(&event); answer != nullptr && !answer->is_accepted) {
    report_violation(member, "rejected log entries");
  }
}

void StabilityOracle::begin(std::string_view member, MemberStats figures, const base::MarkCounts& marks) {
  // A member's own write outlives its client, such as the deletion of a cancelled lock's key. A leader with a full log may have dropped it.
  const auto pending = figures.held.find("etcd_server_proposals_pending");
  if (pending != figures.held.end()) figures.trouble["etcd_server_proposals_failed_total"] += pending->second;
  at_rest_.insert_or_assign(std::string(member), Rest{false, std::move(figures), marks});
}

void StabilityOracle::begin_beside_broken(std::string_view member) { at_rest_.insert_or_assign(std::string(member), Rest{true}); }

void StabilityOracle::on_late_fault() {
  if (!at_rest_.empty()) findings_.exempt(Exemption::idle_check_cancelled);
  at_rest_.clear();
}

void StabilityOracle::end(std::string_view member, const MemberStats& figures, const base::MarkCounts& marks) {
  const auto found = at_rest_.find(member);
  if (found == at_rest_.end()) return;
  ++rests_;
  const Rest rest = std::move(found->second);
  at_rest_.erase(found);
  if (rest.is_beside_broken && findings_.exempt(Exemption::idle_beside_broken)) return;
  for (const auto& [name, value] : figures.trouble) {
    const auto before = rest.figures.trouble.find(name);
    const double old = before == rest.figures.trouble.end() ? 0 : before->second;
    if (value > old)
      return report_violation(member, "counted an error: " + name + " has grown from " + figure_text(old) + " to " + figure_text(value));
  }
  for (std::size_t i = 0; i < base::kMarkCount; ++i) {
    const auto mark = static_cast<base::Mark>(i);
    if (is_trouble(mark) && marks[mark] > rest.marks[mark])
      return report_violation(member, "reached a code path that only faults should reach: " + std::string(base::to_text(mark)));
  }
}

void StabilityOracle::on_left_alone(std::string_view member, const MemberStats& figures) {
  for (const auto& [name, value] : figures.held) {
    if (value == 0) continue;
    return findings_.safety(
        kName,
        "member " + std::string(member) + " still holds resources after all clients disconnected: " + name + " is " + figure_text(value),
        Subject{{}, std::string(member), {}});
  }
}

void StabilityOracle::on_marks(std::string_view member, const base::MarkCounts& marks, bool may_change) {
  if (marks[base::Mark::caller_blamed] == 0 || (may_change && findings_.exempt(Exemption::caller_blamed_after_corruption))) return;
  findings_.safety(kName, "member " + std::string(member) + " reported an HTTP/2 protocol error to a caller that follows the protocol",
                   Subject{{}, std::string(member), {}});
}

void StabilityOracle::report_violation(std::string_view member, const std::string& what) {
  findings_.safety(kName, "the cluster is idle and has no faults, but member " + std::string(member) + " " + what,
                   Subject{{}, std::string(member), {}});
}

}  // namespace sim
