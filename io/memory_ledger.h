// io/memory_ledger.h: tracks the memory that a member holds for clients, and applies backpressure near the limit.
//
// Code that holds memory for a client reports it here, and asks before it takes more. Nothing is reserved. As usage nears the limit:
//
//   from 50 %  1. Large responses wait to start or to grow. One of them may always proceed, which guarantees progress.
//              2. A stream with 64 KB of unread output (less if there are thousands of streams) gets no new messages.
//   from 75 %  3. Stalled requests time out sooner.
//   at 100 %   4. New calls are refused.
//
// Requests alone cannot reach the limit: once they hold half of it, large ones are refused and stalled ones time out sooner.
//
// In steps 2 to 4, large responses count for at most half of the limit, so they delay only each other. Because one always proceeds, usage
// can exceed the limit by one message. A request that has begun can exceed it too, because its own memory does not count against it.
//
// Nothing waits for memory that only it could free: a large response that waits to start holds none, and a stream waits only if it has no
// unread output. Clients that read nothing while others wait lose their connection (core/rpc/unread.h).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/intrusive_list.h"
#include "io/loop.h"

namespace io::inline lockstep_internal {

enum class MemoryUse : std::uint8_t {
  building,  // large responses that are being built
  answers,   // large responses that clients have not read
  streams,   // unread stream messages, mostly watch events
  output,    // all other unread output
  requests,  // incomplete or queued requests
};
inline constexpr std::size_t kMemoryUseCount = 5;
std::string_view to_text(MemoryUse use);

// The base class of anything that may wait for memory.
class MemoryWaiter : public base::ListNode<MemoryWaiter> {
 public:
  // Called on a later turn than the refusal. The waiter may ask again.
  virtual void on_memory() = 0;

 protected:
  virtual ~MemoryWaiter() = default;  // never through this type; virtual only because a friend could

 private:
  friend class MemoryLedger;
  std::size_t built_ = 0;   // bytes of its response
  bool is_called_ = false;  // its turn has come
};

class MemoryLedger final {
 public:
  explicit MemoryLedger(Loop& loop) : loop_(loop) {}
  MemoryLedger(const MemoryLedger&) = delete;
  MemoryLedger& operator=(const MemoryLedger&) = delete;

  // Sets the memory limit. By default there is none.
  void set_bound(std::uint64_t bytes);
  std::uint64_t bound() const { return bound_; }
  std::uint64_t held(MemoryUse use) const { return held_[static_cast<std::size_t>(use)]; }
  std::uint64_t held() const;
  // The most by which usage ever exceeded the limit in force at the time.
  std::uint64_t exceeded() const { return exceeded_; }

  void take(MemoryUse use, std::size_t bytes);
  void give_back(MemoryUse use, std::size_t bytes);
  // Changes the caller's usage from `held` to `bytes`, and updates `held`.
  void change(MemoryUse use, std::size_t& held, std::size_t bytes);

  // Whether a large response that has `bytes` so far (0 at the start) may grow. If not, it must wait for on_memory().
  bool may_build(MemoryWaiter& answer, std::size_t bytes);
  // The response is complete or cancelled. Has no effect if it never called may_build().
  void end_building(MemoryWaiter& answer);

  // How much unread output a stream may have and still get more. Zero means that even a stream with no unread output must wait.
  std::size_t stream_bytes_max() const;
  // Whether a stream with this much unread output may get more. A refusal counts in given_way_count().
  bool admits_to_stream(std::size_t unread_bytes);
  // Calls on_memory() once stream_bytes_max() is above zero.
  void wait_for_stream(MemoryWaiter& stream) { waiting_streams_.push_back(stream); }

  // The limit for a connection's unread output, above which its next requests wait, and for its unfinished requests.
  std::size_t connection_bytes_max() const;
  // Half of the limit is in use, so backpressure has begun.
  bool is_tight() const { return counted() >= bound_ / 2; }
  // Three quarters of the limit are in use, so idle holders of memory should time out sooner.
  bool is_short() const { return counted() >= bound_ - bound_ / 4; }
  bool is_full() const { return is_full_beside(0); }
  // Like is_full(), but ignores the caller's `own` bytes, so that a request that is large for the limit succeeds when it is alone.
  bool is_full_beside(std::size_t own) const { return counted() - std::min<std::uint64_t>(own, counted()) >= bound_; }
  // Whether a request that holds `own` may grow to `bytes`.
  bool has_room_for_request(std::size_t own, std::size_t bytes) const;
  // Whether a connection may open one more of very many calls, or one with large headers.
  bool has_room_for_costly_call() const { return !is_full() && held(MemoryUse::requests) < bound_ - bound_ / 3; }
  // Stalled requests should end sooner than usual.
  bool is_short_for_requests() const { return is_short() || held(MemoryUse::requests) >= bound_ / 2; }
  // Unlike the other checks, this counts large responses in full.
  bool is_exceeded() const { return held() > bound_; }

  bool has_waiting_answer() const { return !waiting_answers_.is_empty(); }
  bool has_waiting_stream() const { return !waiting_streams_.is_empty(); }

  // The fixed memory of a connection does not count towards the limit. Only the number of connections is tracked.
  std::uint64_t connection_count() const { return connection_count_; }
  void add_connection() { ++connection_count_; }
  void remove_connection() { --connection_count_; }

  // How often something had to wait or was refused, for reports to the operator.
  std::uint64_t given_way_count() const { return given_way_count_; }
  void note_given_way() { ++given_way_count_; }

 private:
  void on_end_of_turn();
  std::uint64_t& of(MemoryUse use) { return held_[static_cast<std::size_t>(use)]; }
  std::uint64_t others() const { return held(MemoryUse::streams) + held(MemoryUse::output) + held(MemoryUse::requests); }
  std::uint64_t large() const { return held(MemoryUse::building) + held(MemoryUse::answers); }
  std::uint64_t counted() const;
  bool has_memory_for_responses() const;
  bool may_exceed_limit() const { return beyond_ == nullptr && held(MemoryUse::answers) == 0; }
  void schedule_waiters();

  Loop& loop_;
  std::uint64_t bound_ = UINT64_MAX;
  std::array<std::uint64_t, kMemoryUseCount> held_{};
  std::uint64_t exceeded_ = 0;
  std::uint64_t given_way_count_ = 0;
  std::uint64_t connection_count_ = 0;
  base::IntrusiveList<MemoryWaiter> waiting_answers_;  // FIFO
  base::IntrusiveList<MemoryWaiter> waiting_streams_;  // FIFO
  const MemoryWaiter* beyond_ = nullptr;               // the one response that may proceed above the limit
  bool is_asked_ = false;                              // an end-of-turn callback is scheduled
  EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace io
