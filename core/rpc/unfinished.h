// core/rpc/unfinished.h: the requests of one connection of which only a part has come: what they hold together, and how long they may.
//
// A client may begin as many calls as it likes, and stop in the middle of each. What has come by then is memory, for nothing.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/base/assert.h"
#include "core/base/intrusive_list.h"
#include "core/base/time.h"
#include "core/rpc/server.h"
#include "io/clock.h"
#include "io/memory_ledger.h"

namespace rpc {

// Embedded in its call.
class UnfinishedRequest : public base::ListNode<UnfinishedRequest> {
 public:
  // Nothing of it has come for `patience`; it is not in the list any more.
  virtual void on_overdue(base::Duration patience) = 0;
  // The client could not send more of it if it wanted: its window is closed, or nobody reads.
  virtual bool is_held_back() const = 0;

  // What it was noted with; 0: it is not in the list.
  std::size_t noted_bytes() const { return is_linked() ? bytes_ : 0; }

 protected:
  virtual ~UnfinishedRequest() = default;  // never through this type; virtual only because a friend could

 private:
  friend class UnfinishedRequests;
  std::size_t bytes_ = 0;
  base::Instant last_part_;
};

class UnfinishedRequests final : private io::Timer {
 public:
  UnfinishedRequests(const io::World& world, io::MemoryLedger& memory, const ServerOptions& options)
      : clock_(world.clock),
        observer_(world.observer),
        memory_(&memory),
        bytes_max_(options.unfinished_bytes_max),
        overdue_per_turn_(options.overdue_per_turn),
        patience_(options.request_timeout) {}
  ~UnfinishedRequests() { clock_.disarm(*this); }

  // Another part has come, and the request holds `bytes` now. False: together they hold too much, and this one has to go. One alone never
  // does: how large a request may be is for others to say.
  bool note(UnfinishedRequest& request, std::size_t bytes);
  // It is whole, or its call has ended. No effect on one that is not in the list.
  void remove(UnfinishedRequest& request) {
    if (request.is_linked()) take_out(request);
  }

  std::size_t bytes() const { return bytes_; }
  std::size_t bytes_max() const { return std::min(bytes_max_, memory_->connection_bytes_max()); }
  // Counts in another ledger from now on. Requires: the list is empty.
  void count_in(io::MemoryLedger& memory) {
    ASSERT(requests_.is_empty());
    memory_ = &memory;
  }

 private:
  void take_out(UnfinishedRequest& request);
  void on_timer() override;

  base::Duration patience() const { return memory_->is_short_for_requests() ? patience_ / kHaste : patience_; }

  static constexpr int kHaste = 6;  // when memory is short

  io::Clock& clock_;
  io::Observer& observer_;
  io::MemoryLedger* memory_;
  const std::size_t bytes_max_;
  const std::size_t overdue_per_turn_;
  const base::Duration patience_;
  base::IntrusiveList<UnfinishedRequest> requests_;  // the one that waits longest first
  std::size_t bytes_ = 0;
};

}  // namespace rpc
