// core/etcd/server/membership_notifier.h: notes that the group has changed, and tells it on a turn of its own.
//
// Changes are heard of within calls of the replica and of the state machine, where nothing may be asked of either.
#pragma once

#include "io/clock.h"
#include "io/loop.h"
#include "io/world.h"

namespace etcd {

class MembershipListener {
 public:
  virtual void on_group_news() = 0;
  // note_removal() was called a while ago.
  virtual void on_removal_due() = 0;

 protected:
  ~MembershipListener() = default;
};

class MembershipNotifier final : private io::EndOfTurn, private io::Timer {
 public:
  // Both references outlive it.
  MembershipNotifier(const io::World& world, MembershipListener& listener) : world_(world), listener_(listener) {}
  MembershipNotifier(const MembershipNotifier&) = delete;
  MembershipNotifier& operator=(const MembershipNotifier&) = delete;
  ~MembershipNotifier() { forget(); }

  // Told once, however often it is noted in a turn.
  void note();
  // This member was removed. It goes on for a moment, so that whoever asked for that is answered.
  void note_removal();
  void forget();

 private:
  void on_end_of_turn() override;
  void on_timer() override { listener_.on_removal_due(); }

  const io::World& world_;
  MembershipListener& listener_;
  bool is_due_ = false;
};

}  // namespace etcd
