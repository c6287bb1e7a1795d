#include "core/node/cluster/founding.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/node/cluster/level_monitor.h"
#include "core/node/forwarding/paths.h"

namespace node::inline lockstep_internal {

namespace {

// The n-th round waits n times as long.
constexpr base::Duration kFoundingRoundTimeout = std::chrono::seconds(1);
constexpr std::uint32_t kFoundingRoundsMax = 3;
// The leader waits this long for a member that has connected, and then does not respond. This is a time and not a number of
// rounds, because a round fails at once while a member restarts.
constexpr base::Duration kFounderWaitMax = std::chrono::seconds(6);

}  // namespace

AgreedLevel feature_level(const Context& context) {
  return {.path = kPeerLevelPath,
          .supported = to_number(context.config.understood_level),
          .current = [&context] { return to_number(context.machine.members().level()); },
          .raise_command = [](std::uint32_t level, std::uint32_t /*target*/) { return raise_level_command(level); },
          .log_raised = [&context] { log_raised_level(context); },
          .floor = to_number(context.config.lowest_served_level)};
}

void Founding::on_leader() {
  round_count_ = 0;  // each leader gives the silent members the whole wait
  if (!is_over_) context_.world.clock.arm(timer_, context_.world.clock.now());
}

void Founding::stop() {
  is_over_ = true;
  cancel();
}

void Founding::cancel() {
  timer_.disarm();
  round_.stop();
  reconciler_.cancel();
}

void Founding::poll_later() { context_.world.clock.arm(timer_, context_.world.clock.now() + context_.config.heartbeat_interval / 10); }

void Founding::finish() {
  stop();
  listener_.on_founded();
}

void Founding::watch_old_cluster(const replica::Status& status) {
  const base::Instant now = context_.world.clock.now();
  // A member that lags or joins passes through the old levels too.
  if (status.leader != base::MemberId::none && status.applied_term != status.term) old_since_.reset();
  else if (!old_since_) old_since_ = now;
  if (old_since_ && now >= *old_since_ + 3 * context_.config.election_timeout && !std::exchange(is_reported_, true))
    listener_.on_held_below_floor();
}

void Founding::on_timer() {
  cancel();
  const bool is_new = !context_.machine.members().is_founded();
  if (!is_new && level_.current() >= level_.floor) return finish();
  const replica::Status status = context_.replica.status();
  if (is_new && status.leader == base::MemberId::none) return;
  if (!is_new) watch_old_cluster(status);
  // Until a leader has applied an entry of its own term, its state may lack a publication that is committed.
  if (status.role != raft::Role::leader || status.applied_term != status.term) return poll_later();
  if (!is_new && context_.awaits_finalization()) return poll_later();
  if (is_new && status.term == target_term_) return advance();
  round_.follow(peers_of(context_.replica.configuration(), context_.replica.identity().member));
  if (round_count_ == 0) first_round_at_ = context_.world.clock.now();
  round_count_ = std::min(round_count_ + 1, kFoundingRoundsMax);
  round_.ask(level_.path, is_new ? kFoundingRequest : "", round_count_ * kFoundingRoundTimeout);
}

void Founding::on_round_over(std::vector<PeerResponse> responses) {
  const base::Instant now = context_.world.clock.now();
  const raft::Configuration& configuration = context_.replica.configuration();
  const auto is_voter = [&configuration](const PeerResponse& response) { return configuration.is_voter(response.member); };
  const auto has_voted = [&](const PeerResponse& response) { return is_voter(response) && response.answer; };
  const bool has_majority = 2 * (std::ranges::count_if(responses, has_voted) + 1) > std::ranges::count_if(responses, is_voter) + 1;
  std::uint32_t lowest = level_.supported;
  bool awaits_member = false;
  for (const PeerResponse& response : responses) {
    if (response.answer) lowest = std::min(lowest, understood_level(response.answer));
    else awaits_member = awaits_member || member_.has_seen(response.member);
  }
  // A member of an earlier release would let a restored history go on where its backup ends (lineage/lineage.h).
  const bool lacks_resumption = lowest < level_.supported && context_.is_resuming();
  if (lacks_resumption)
    context_.world.observer.log(io::Level::warn, "the restored cluster waits until all its members run the same release");
  if (lowest < level_.floor || lacks_resumption) {
    // That member may be silent in the next round because it restarts, and then gets the whole wait.
    round_count_ = 0;
    // Members of an earlier release may still serve clients, and their timers and leases need a leader of that release.
    const auto holds = [&](const PeerResponse& one) { return has_voted(one) && understood_level(one.answer) < level_.floor; };
    const auto holder = std::ranges::find_if(responses, holds);
    if (holder != responses.end() && context_.machine.members().is_founded()) context_.replica.transfer_leadership(holder->member);
    return context_.world.clock.arm(timer_, now + 2 * context_.config.election_timeout);
  }
  if (awaits_member && (!has_majority || now < first_round_at_ + kFounderWaitMax)) return poll_later();

  target_ = context_.machine.members().is_founded() ? level_.floor : lowest;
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
