#include "core/node/repair/successors.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/api/checks.pb.h"
#include "core/base/mark.h"
#include "core/node/cluster/member_change.h"
#include "core/node/forwarding/paths.h"
#include "core/node/maintenance/state_check.h"
#include "core/node/parse.h"
#include "core/node/repair/survey.h"

namespace node::inline lockstep_internal {

namespace {

constexpr base::Duration kSilenceBeforeReplacement = std::chrono::seconds(5);
constexpr base::Duration kSuccessorTimeout = std::chrono::seconds(2);
constexpr base::Duration kPromotionInterval = std::chrono::milliseconds(250);

}  // namespace

bool Successors::may_change() const {
  const replica::Replica& replica = context_.replica;
  return !context_.is_stopping && replica.status().role == raft::Role::leader && !replica.configuration().is_joint() &&
         replica.has_applied_configuration() && allows_repairs(context_.machine.members());
}

// Each request is one look at the member's progress.
bool Successors::is_silent(base::MemberId member) {
  const base::Instant now = context_.world.clock.now();
  std::erase_if(silences_, [now](const auto& one) { return now - one.second.last_look > kSilenceBeforeReplacement; });
  const raft::Progress* const progress = context_.replica.progress(member);
  if (progress == nullptr || progress->answers()) {
    silences_.erase(member);
    return false;
  }
  Silence& silence = silences_.try_emplace(member, Silence{now, now}).first->second;
  silence.last_look = now;
  return now - silence.since >= kSilenceBeforeReplacement;
}

void Successors::on_request(base::MemberId old_id, base::MemberId new_id) {
  if (!is_silent(old_id) || !may_change() || (confirmation_ != nullptr && confirmation_->is_asking())) return;
  std::vector<io::Address> addresses = peers_of(context_.replica.configuration(), base::MemberId::none)[old_id];
  if (addresses.empty()) return;
  old_id_ = old_id;
  new_id_ = new_id;
  confirmation_ =
      std::make_unique<peer::PeerQuestion>(context_.world, std::move(addresses), io::call_to<&Successors::on_peer_answer>(this));
  confirmation_->ask(kPeerReportPath, kSuccessorTimeout);
}

void Successors::on_peer_answer(peer::PeerQuestion& /*question*/, std::optional<std::string> response) {
  lockstep::records::RepairReport report;
  if (!response || !parse(report, *response) || report.new_id() != new_id_.value() || report.state().member_id() != old_id_.value()) return;
  const raft::Configuration& now = context_.replica.configuration();
  if (!may_change() || !is_silent(old_id_) || now.find(new_id_) != nullptr || context_.machine.members().is_removed(new_id_)) {
    return context_.world.observer.reached(base::Mark::repair_replacement_outdated);
  }
  const raft::Member old = *now.find(old_id_);
  const base::Result<membershippb::Member> listed = context_of(old);
  if (!listed) return;
  const auto& urls = listed->raft_attributes().peer_urls();
  raft::Configuration target = target_of({ChangeKind::add, new_id_, {urls.begin(), urls.end()}, true}, now);
  std::erase_if(target.members, [this](const raft::Member& one) { return one.id == old_id_; });
  for (raft::Member& one : target.members) {
    if (one.id == new_id_) one = with_succession(one, {true, !old.is_learner || succession_of(old).becomes_voter});
  }
  if (!context_.replica.propose_configuration(std::move(target))) return;
  context_.world.observer.log(io::Level::warn, "replacing a member that has lost its WAL",
                              {{"old-member-id", to_text(old_id_)}, {"new-member-id", to_text(new_id_)}});
  context_.repairs->on_step(RepairStep::replacement_proposed);
}

PeerAddresses Successors::to_promote() const {
  if (context_.is_stopping || context_.replica.status().role != raft::Role::leader) return {};
  raft::Configuration marked = context_.replica.configuration();
  std::erase_if(marked.members, [](const raft::Member& one) { return !succession_of(one).becomes_voter; });
  return peers_of(marked, base::MemberId::none);
}

void Successors::schedule_promotion() {
  if (is_looking_ || to_promote().empty()) return;
  is_looking_ = true;
  context_.world.clock.arm(timer_, context_.world.clock.now() + kPromotionInterval);
}

void Successors::on_timer() {
  goal_ = context_.replica.status().committed;
  round_.follow(to_promote());
  round_.ask(kPeerStatePath, {}, kSuccessorTimeout);
}

void Successors::on_round_over(const std::vector<PeerResponse>& responses) {
  is_looking_ = false;
  for (const PeerResponse& response : responses) {
    lockstep::records::StateMarks message;
    if (!response.answer || !parse(message, *response.answer) || message.member_id() != response.member.value()) continue;
    if (!may_change() || !to_promote().contains(response.member)) {
      context_.world.observer.reached(base::Mark::repair_promotion_outdated);
      continue;
    }
    if (!context_.machine.is_open() || !context_.machine.members().is_published(response.member)) continue;
    const MemberStates states = {{response.member, hashes_of(message)}, {context_.machine.member(), context_.machine.state_marks().all()}};
    const bool agrees = last_equal_index(states, {}) != base::LogIndex() && !find_difference(states, 2, {});
    const base::LogIndex applied = states.at(response.member).empty() ? base::LogIndex() : states.at(response.member).rbegin()->first;
    // Under load a follower is never quite up to date.
    const bool lags = applied.plus(context_.tuning.successor_lag_entries) < goal_;
    if (!context_.world.random.replay_hook().verdict(agrees) || lags) continue;
    if (!context_.replica.propose_configuration(target_of({ChangeKind::promote, response.member, {}}, context_.replica.configuration())))
      continue;
    context_.world.observer.log(io::Level::info, "promoting a repaired member", {{"member", to_text(response.member)}});
    context_.repairs->on_step(RepairStep::promotion_proposed);
  }
  schedule_promotion();
}

void Successors::stop() {
  timer_.disarm();
  round_.stop();
  confirmation_.reset();
}

}  // namespace node
