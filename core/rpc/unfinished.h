// core/rpc/unfinished.h: limits the total size and the idle time of a connection's partly received requests.
//
// Without these limits a client could start any number of calls, stop in the middle of each, and hold the server's memory indefinitely.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/base/assert.h"
#include "core/base/intrusive_list.h"
#include "core/base/time.h"
#include "core/rpc/server.h"
#include "io/clock.h"
#include "io/memory_ledger.h"

namespace rpc::inline lockstep_internal {

// Each call embeds one of these.
class UnfinishedRequest : public base::ListNode<UnfinishedRequest> {
 public:
  // No data has arrived for `timeout`. The request has been removed from the list.
  virtual void on_overdue(base::Duration timeout) = 0;
  // Whether the server keeps the client from sending, because the flow control window is closed or reading is paused.
  virtual bool is_held_back() const = 0;

  // The size last given to note(), or 0 if the request is not in the list.
  std::size_t noted_bytes() const { return is_linked() ? bytes_ : 0; }

 protected:
  virtual ~UnfinishedRequest() = default;  // never through this type; virtual only because a friend could

 private:
  friend class UnfinishedRequests;
  std::size_t bytes_ = 0;
  base::Instant last_part_;
};

class UnfinishedRequests final {
 public:
  UnfinishedRequests(const io::World& world, io::MemoryLedger& memory, const ServerOptions& options)
      : clock_(world.clock),
        observer_(world.observer),
        memory_(&memory),
        bytes_max_(options.unfinished_bytes_max),
        overdue_per_turn_(options.overdue_per_turn),
        timeout_(options.request_timeout) {}

  // Records that more data has arrived and the request now holds `bytes`. Returns false if the total exceeds the limit; the caller must
  // then refuse the request. A single request always passes, because its size is limited elsewhere.
  bool note(UnfinishedRequest& request, std::size_t bytes);
  // Call it when the request is complete or its call has ended. It has no effect on a request that is not in the list.
  void remove(UnfinishedRequest& request) {
    if (request.is_linked()) release_request(request);
  }

  std::size_t bytes() const { return bytes_; }
  std::size_t bytes_max() const { return std::min(bytes_max_, memory_->connection_bytes_max()); }
  // Counts the memory in `memory` from now on. Requires: the list is empty.
  void count_in(io::MemoryLedger& memory) {
    ASSERT(requests_.is_empty());
    memory_ = &memory;
  }

 private:
  void release_request(UnfinishedRequest& request);
  void on_timer();

  base::Duration timeout() const { return memory_->is_short_for_requests() ? timeout_ / kShortageDivisor : timeout_; }

  static constexpr int kShortageDivisor = 6;  // divides the timeout when memory is short

  io::Clock& clock_;
  io::Observer& observer_;
  io::MemoryLedger* memory_;
  const std::size_t bytes_max_;
  const std::size_t overdue_per_turn_;
  const base::Duration timeout_;
  base::IntrusiveList<UnfinishedRequest> requests_;  // longest idle first
  std::size_t bytes_ = 0;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace rpc
