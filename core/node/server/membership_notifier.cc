#include "core/node/server/membership_notifier.h"

#include <chrono>
#include <utility>

#include "core/base/time.h"

namespace node::inline lockstep_internal {

namespace {
constexpr base::Duration kRemovedDelay = std::chrono::seconds(1);  // etcd server.go
}

void MembershipNotifier::note() {
  if (!std::exchange(is_due_, true)) world_.loop.on_next_turn(*this);
}

void MembershipNotifier::note_removal() {
  if (!is_armed()) world_.clock.arm(*this, world_.clock.now() + kRemovedDelay);
}

void MembershipNotifier::forget() {
  world_.loop.forget(*this);
  world_.clock.disarm(*this);
}

void MembershipNotifier::on_end_of_turn() {
  is_due_ = false;
  listener_.on_membership_changed();
}

}  // namespace node
