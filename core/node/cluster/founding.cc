#include "core/node/cluster/founding.h"

#include <algorithm>
#include <string>

namespace node::inline lockstep_internal {

namespace {

// The n-th round waits n times as long.
constexpr base::Duration kFoundingRoundTimeout = std::chrono::seconds(1);
constexpr std::uint32_t kFoundingRoundsMax = 3;
// The leader waits this long for a founder that has connected, and then does not respond. This is a time and not a number of
// rounds, because a round fails at once while a founder restarts.
constexpr base::Duration kFounderWaitMax = std::chrono::seconds(6);
// An earlier release responds with UNIMPLEMENTED, but so does any member if the request's path was damaged on the way.
constexpr std::uint32_t kUnimplementedRoundsMin = 3;

}  // namespace

bool is_founded(const Members& members) {
  return std::any_of(members.all().begin(), members.all().end(), [](const auto& one) { return one.second.has_member_attributes(); });
}

void Founding::on_leader() {
  if (!is_over_) context_.world.clock.arm(*this, context_.world.clock.now());
}

void Founding::stop() {
  is_over_ = true;
  cancel();
}

void Founding::cancel() {
  context_.world.clock.disarm(*this);
  round_.stop();
  reconciler_.cancel();
}

void Founding::poll_later() { context_.world.clock.arm(*this, context_.world.clock.now() + context_.config.heartbeat_interval / 10); }

void Founding::finish() {
  stop();
  listener_.on_founded();
}

void Founding::on_timer() {
  cancel();
  if (is_founded(context_.machine.members())) return finish();
  const replica::Status status = context_.replica.status();
  if (status.leader == base::MemberId::none) return;
  // Until a leader has applied an entry of its own term, its state may lack a publication that is committed.
  if (status.role != raft::Role::leader || status.applied_term != status.term) return poll_later();
  if (status.term == target_term_) return advance();
  round_.follow(peers_of(context_.replica.configuration(), context_.replica.identity().member));
  if (round_count_ == 0) first_round_at_ = context_.world.clock.now();
  round_count_ = std::min(round_count_ + 1, kFoundingRoundsMax);
  round_.ask(level_.path, kFoundingRequest, round_count_ * kFoundingRoundTimeout);
}

void Founding::on_round_over(std::vector<PeerResponse> responses) {
  const bool has_unimplemented = std::ranges::any_of(responses, &PeerResponse::is_unimplemented);
  if (has_unimplemented && ++unimplemented_count_ < kUnimplementedRoundsMin) return poll_later();

  std::uint32_t lowest = level_.supported;
  const raft::Configuration& configuration = context_.replica.configuration();
  const auto is_voter = [&configuration](const PeerResponse& response) { return configuration.is_voter(response.member); };
  const auto has_voted = [&](const PeerResponse& response) { return is_voter(response) && (response.answer || response.is_unimplemented); };
  const bool has_majority = 2 * (std::ranges::count_if(responses, has_voted) + 1) > std::ranges::count_if(responses, is_voter) + 1;
  for (const PeerResponse& response : responses) {
    if (!response.answer && !response.is_unimplemented) {
      if (!member_.has_seen(response.member)) continue;
      if (context_.world.clock.now() < first_round_at_ + kFounderWaitMax) return poll_later();
      if (context_.tuning.ignores_silent_founders && !has_majority) return poll_later();
      if (context_.tuning.ignores_silent_founders) continue;
    }
    lowest = std::min(lowest, understood_level(response.answer));
  }
  target_ = lowest;
  target_term_ = context_.replica.status().term;
  round_count_ = 0;
  advance();
}

void Founding::advance() {
  const bool is_reached = target_ <= level_.current();
  const std::optional<std::uint32_t> step = is_reached ? std::nullopt : level_.step(target_);
  if (level_.is_usable(is_reached, step.has_value())) return finish();

  // A proposal that waits for another leader would be based on what a former leader has seen.
  const replica::Status status = context_.replica.status();
  if (!step || status.role != raft::Role::leader || status.term != target_term_) return poll_later();
  if (!reconciler_.propose_in_term(level_.raise_command(*step, target_))) poll_later();
}

void Founding::on_raised() {
  level_.log_raised();
  advance();
}

}  // namespace node
