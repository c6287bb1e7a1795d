// io/loop.h: the end of a turn.
//
// A turn handles one input (or, in io/real, all inputs that one wait returned) to the end. What should
// happen once per turn however many inputs it had, such as sending a connection's output or proposing a
// batch, is asked for here.
#pragma once

#include <cstdint>

#include "core/base/assert.h"
#include "io/budget.h"
#include "io/callback.h"

namespace io::inline lockstep_internal {

class Loop;

// A hook that a loop calls at the end of a turn, or on a later turn. It is a member of whatever waits, and cancels itself when it is
// destroyed. The callback may request the hook again, or destroy it.
class EndOfTurn {
 public:
  explicit EndOfTurn(Callback callback) : callback_(callback) {}
  EndOfTurn(const EndOfTurn&) = delete;
  EndOfTurn& operator=(const EndOfTurn&) = delete;
  ~EndOfTurn() { cancel(); }

  // Drops every call that is still pending.
  void cancel();

 private:
  friend class Loop;
  Callback callback_;
  Loop* loop_ = nullptr;            // valid while a call is pending; a loop that is destroyed first drops its calls
  std::uint8_t pending_count_ = 0;  // it can be due both in this turn and in the next
};

class Loop {
 public:
  virtual ~Loop() = default;

  // Calls `hook` once before this turn ends, after the inputs and after hooks asked for earlier. A hook
  // may ask for further hooks, itself included: they run in the same turn. Asking twice before it ran counts once.
  virtual void at_end_of_turn(EndOfTurn& hook) = 0;

  // Calls `hook` on a later turn, as soon as there is one: how long work is cut into slices.
  virtual void on_next_turn(EndOfTurn& hook) = 0;

  // Of the running turn.
  Budget& budget() { return *budget_; }

 protected:
  Loop() = default;
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;
  // For a loop whose turns are those of `below`.
  void share_budget_of(Loop& below) { budget_ = below.budget_; }

  // For the worlds: a hook counts its pending calls, so that it knows whether its loop still refers to it.
  void add_pending(EndOfTurn& hook) {
    ASSERT(hook.pending_count_ == 0 || hook.loop_ == this);
    hook.loop_ = this;
    ++hook.pending_count_;
  }
  static void drop_pending(EndOfTurn& hook) {
    ASSERT(hook.pending_count_ > 0);
    --hook.pending_count_;
  }
  static void call_pending(EndOfTurn& hook) {
    drop_pending(hook);
    hook.callback_();
  }

 private:
  friend class EndOfTurn;
  friend class Hooks;
  // Drops every pending call of `hook`.
  virtual void forget(EndOfTurn& hook) = 0;

  Budget own_budget_;
  Budget* budget_ = &own_budget_;
};

inline void EndOfTurn::cancel() {
  if (pending_count_ > 0) loop_->forget(*this);
}

}  // namespace io
