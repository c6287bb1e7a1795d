#include "core/node/server/membership_notifier.h"

#include <chrono>
#include <utility>

#include "core/base/time.h"

namespace node::inline lockstep_internal {

namespace {
constexpr base::Duration kRemovedDelay = std::chrono::seconds(1);  // etcd server.go
}

void MembershipNotifier::note() {
  if (!std::exchange(is_due_, true)) world_.loop.on_next_turn(hook_);
}

void MembershipNotifier::note_removal() {
  if (!removal_timer_.is_armed()) world_.clock.arm(removal_timer_, world_.clock.now() + kRemovedDelay);
}

void MembershipNotifier::forget() {
  hook_.cancel();
  removal_timer_.disarm();
}

void MembershipNotifier::notify() {
  is_due_ = false;
  on_changed_();
}

}  // namespace node
