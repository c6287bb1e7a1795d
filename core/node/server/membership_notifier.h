// core/node/server/membership_notifier.h: defers notifications of membership changes to a separate turn.
//
// Changes are detected within calls into the replica and the state machine, and neither is reentrant.
#pragma once

#include "io/clock.h"
#include "io/loop.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class MembershipNotifier final {
 public:
  // `world` outlives it. `on_changed` follows note(), and `on_removal_due` follows note_removal().
  MembershipNotifier(const io::World& world, io::Callback on_changed, io::Callback on_removal_due)
      : world_(world), on_changed_(on_changed), removal_timer_(on_removal_due) {}

  // Several calls before the notification count once.
  void note();
  // This member was removed. It keeps running briefly, so that the client that removed it gets its response.
  void note_removal();
  void forget();

 private:
  void notify();

  const io::World& world_;
  const io::Callback on_changed_;
  bool is_due_ = false;
  io::Timer removal_timer_;
  io::EndOfTurn hook_{[this] { notify(); }};
};

}  // namespace node
