// core/node/server/membership_notifier.h: defers notifications of membership changes to a separate turn.
//
// Changes are detected within calls into the replica and the state machine, and neither is reentrant.
#pragma once

#include "io/clock.h"
#include "io/loop.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

class MembershipListener {
 public:
  virtual void on_membership_changed() = 0;
  // note_removal() was called a while ago.
  virtual void on_removal_due() = 0;

 protected:
  ~MembershipListener() = default;
};

class MembershipNotifier final {
 public:
  // Both references outlive it.
  MembershipNotifier(const io::World& world, MembershipListener& listener) : world_(world), listener_(listener) {}
  MembershipNotifier(const MembershipNotifier&) = delete;
  MembershipNotifier& operator=(const MembershipNotifier&) = delete;

  // Notifies the listener once, however often it is called in a turn.
  void note();
  // This member was removed. It keeps running briefly, so that the client that removed it gets its response.
  void note_removal();
  void forget();

 private:
  void on_end_of_turn();
  void on_timer() { listener_.on_removal_due(); }

  const io::World& world_;
  MembershipListener& listener_;
  bool is_due_ = false;
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
