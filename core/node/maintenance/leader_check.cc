#include "core/node/maintenance/leader_check.h"

#include "core/node/group.h"

namespace node::inline lockstep_internal {

LeaderCheck::LeaderCheck(Context& context, base::Duration interval)
    : context_(context), interval_(interval), round_(context.world, io::call_to<&LeaderCheck::on_round_over>(this)) {}

void LeaderCheck::start() { on_group(); }

void LeaderCheck::on_leader(base::MemberId leader) {
  const bool is_self = leader == context_.replica.identity().member;
  if (is_stopped_ || is_self == is_leading_) return;
  is_leading_ = is_self;
  pause();
}

void LeaderCheck::on_group() {
  PeerAddresses others = peers_of(context_.replica.configuration(), context_.replica.identity().member);
  if (is_stopped_ || others == round_.others()) return;
  pause();
  round_.follow(std::move(others));
}

void LeaderCheck::stop() {
  is_stopped_ = true;
  is_leading_ = false;
  pause();
}

// Abandons the current check, and schedules the next one if this member is the leader.
void LeaderCheck::pause() {
  timer_.disarm();
  round_.stop();
  alarm_.stop();
  break_off();
  if (is_leading_) over();
}

void LeaderCheck::over() {
  if (interval_ > base::Duration(0)) context_.world.clock.arm(timer_, context_.world.clock.now() + interval_);
}

void LeaderCheck::on_timer() { begin_check(); }

}  // namespace node
