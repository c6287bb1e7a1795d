// core/node/request/slice_queue.h: a fair scheduler for reads, which run in small slices so that any number of them delays other work only
// briefly.
//
// Connections are served round-robin. Each gets the same amount of work (io/budget.h), not the same number of requests. Within a
// connection, operations run in FIFO order, a few at a time. Operations that have not started yet have a separate share, so that a read of
// one key does not wait for the large reads that its connection sent earlier.
//
// A turn runs slices until its budget is spent, or until the next operation has already had a slice in this turn. Every turn does a little
// work, even if other code has spent the budget.
#pragma once

#include <compare>
#include <cstdint>
#include <map>

#include "core/base/intrusive_list.h"
#include "core/base/time.h"
#include "io/loop.h"

namespace node::inline lockstep_internal {

// The queue's bookkeeping for one operation.
class SliceNote {
  friend class SliceQueue;
  std::uint64_t turn_ = 0;   // the last turn in which it ran a slice and queued itself again
  std::uint64_t slice_ = 0;  // the number of its last slice
};

// Embedded in an operation that works in slices. To leave the queue: Sliced::unlink().
class Sliced : public base::ListNode<Sliced>, public SliceNote {
 public:
  virtual void run_slice() = 0;  // not queued any more when called; adds itself again when there is more to do
  // The connection that is charged (rpc::CallContext::connection). Operations without one share 0. Must not change while queued.
  virtual std::uint64_t connection() const { return 0; }

 protected:
  ~Sliced() = default;
};

class SliceQueue final {
 public:
  // begin() runs a slice immediately only if the turn has done less work than `at_once`.
  explicit SliceQueue(io::Loop& loop, base::Duration at_once = io::kTurnMax) : loop_(loop), at_once_(at_once) {}

  // Runs its slice on a later turn. Requires: it is not queued.
  void add(Sliced& operation);
  // Runs the first slice immediately if the turn has budget left and no other new operation is waiting. Otherwise it acts like add().
  void begin(Sliced& operation);

 private:
  // The key of a share.
  struct Payer {
    bool has_begun = false;
    std::uint64_t connection = 0;
    friend auto operator<=>(const Payer&, const Payer&) = default;
  };
  struct Share : base::ListNode<Share> {
    Payer payer;
    base::Duration credit{};  // what it may spend before the next share runs; positive
    base::IntrusiveList<Sliced> operations;
  };

  void on_end_of_turn();
  void schedule_next_turn();
  bool has_new_operation() const { return !shares_.empty() && !shares_.begin()->first.has_begun; }
  // Returns the work that the slice has done.
  base::Duration run(Sliced& operation, bool has_begun);
  void run_first_of(Share& share);

  io::Loop& loop_;
  const base::Duration at_once_;
  std::map<Payer, Share> shares_;        // an empty share is removed when it is next in rotation
  base::IntrusiveList<Share> rotation_;  // all of them
  std::uint64_t turn_ = 0;               // turns in which the queue has run
  std::uint64_t slices_ = 0;             // slices run so far
  std::uint64_t running_ = 0;            // the running slice. An operation's address may be reused, so it is no identity
  bool has_running_begun_ = false;       // the running operation had started before this slice
  bool is_asked_ = false;                // an end-of-turn callback is pending
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
