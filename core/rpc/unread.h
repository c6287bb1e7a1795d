// core/rpc/unread.h: connections whose clients do not take what they are sent, and for how long that may be.
//
// Usually for as long as they like. But when others wait for the memory that it needs, who takes nothing for too long has to go.
#pragma once

#include <cstdint>

#include "core/base/intrusive_list.h"
#include "core/base/time.h"
#include "io/clock.h"

namespace rpc {

// Embedded in its connection.
class UnreadOutput : public base::ListNode<UnreadOutput> {
 public:
  // Somebody waits for memory that this one would free.
  virtual bool is_in_the_way() const = 0;
  // It ends at once. It is not in the list any more.
  virtual void on_unread() = 0;

 protected:
  virtual ~UnreadOutput() = default;  // never through this type; virtual only because a friend could

 private:
  friend class UnreadOutputs;
  std::uint64_t written_bytes_ = 0;
  base::Instant since_;
};

class UnreadOutputs final : private io::Timer {
 public:
  UnreadOutputs(io::Clock& clock, base::Duration patience) : clock_(clock), patience_(patience) {}
  ~UnreadOutputs() { clock_.disarm(*this); }

  // After each write. The client has taken `written_bytes` so far, and something is left.
  void note(UnreadOutput& output, std::uint64_t written_bytes);
  // Nothing is left. No effect on one that is not in the list.
  void remove(UnreadOutput& output) { output.unlink(); }

 private:
  void put_last(UnreadOutput& output, std::uint64_t written_bytes);
  void on_timer() override;

  io::Clock& clock_;
  const base::Duration patience_;
  base::IntrusiveList<UnreadOutput> outputs_;  // from whom nothing was heard for longest
};

}  // namespace rpc
