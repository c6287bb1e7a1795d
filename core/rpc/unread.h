// core/rpc/unread.h: closes connections whose clients do not read their output, when memory is short.
//
// Normally a client may leave output unread indefinitely. But while others wait for the memory that it holds, a client that reads nothing
// for too long loses its connection.
#pragma once

#include <cstdint>

#include "core/base/intrusive_list.h"
#include "core/base/time.h"
#include "io/clock.h"

namespace rpc::inline lockstep_internal {

// Each connection embeds one of these.
class UnreadOutput : public base::ListNode<UnreadOutput> {
 public:
  // Whether others are waiting for memory that closing this connection would free.
  virtual bool is_in_the_way() const = 0;
  // The connection must close immediately. It has been removed from the list.
  virtual void on_unread() = 0;

 protected:
  virtual ~UnreadOutput() = default;  // never through this type; virtual only because a friend could

 private:
  friend class UnreadOutputs;
  std::uint64_t written_bytes_ = 0;
  base::Instant since_;
};

class UnreadOutputs final {
 public:
  UnreadOutputs(io::Clock& clock, base::Duration timeout, std::size_t checks_per_turn)
      : clock_(clock), timeout_(timeout), checks_per_turn_(checks_per_turn) {}

  // Call it after each write that leaves output unsent. `written_bytes` is the total that the client has accepted.
  void note(UnreadOutput& output, std::uint64_t written_bytes);
  // Call it when all output is sent. It has no effect on an output that is not in the list.
  void remove(UnreadOutput& output) { output.unlink(); }

 private:
  void put_last(UnreadOutput& output, std::uint64_t written_bytes);
  void on_timer();

  io::Clock& clock_;
  const base::Duration timeout_;
  const std::size_t checks_per_turn_;
  base::IntrusiveList<UnreadOutput> outputs_;  // longest stalled first
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace rpc
