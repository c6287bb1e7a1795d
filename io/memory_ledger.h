// io/memory_ledger.h: what clients make a member hold in memory, by purpose, and who gives way when that becomes much.
//
// Whoever holds something for a client says so here, and asks before it takes more. Nothing is reserved. Of what may be lent:
//
//   from a half on         1. Large answers wait to begin, and to go on. One of them may always go on, so that there is an end.
//                          2. A stream that has 64 KB untaken, or less where there are thousands of them, gets nothing new.
//   from three quarters on 3. Requests that do not go on end sooner.
//   when it is lent        4. New calls are refused.
//
// Requests alone do not get that far: once they hold a half, large ones are refused and stalled ones end sooner.
//
// Large answers count for a half at most in steps 2 to 4: they hold up each other, and nobody else. Because one goes on whatever is lent, the
// bound can be exceeded by one message. So it can be by a request that has begun: what it holds itself does not stand in its way.
//
// Nothing waits for memory that only it would free: a large answer that waits to begin holds nothing, and a stream waits only when it has
// nothing untaken. Clients that take nothing while others wait lose their connection (core/rpc/unread.h).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/intrusive_list.h"
#include "io/loop.h"

namespace io {

enum class MemoryUse : std::uint8_t {
  building,  // large answers, as they grow
  answers,   // large answers that their clients have not taken
  streams,   // messages on streams likewise: events for watchers, mostly
  output,    // everything else that clients have not taken
  requests,  // of which a part is missing, or that wait for their turn
};
inline constexpr std::size_t kMemoryUseCount = 5;
std::string_view to_text(MemoryUse use);

// Embedded in whoever may have to wait.
class MemoryWaiter : public base::ListNode<MemoryWaiter> {
 public:
  // On a later turn than it was refused: it may ask again.
  virtual void on_memory() = 0;

 protected:
  virtual ~MemoryWaiter() = default;  // never through this type; virtual only because a friend could

 private:
  friend class MemoryLedger;
  std::size_t built_ = 0;   // bytes of its answer
  bool is_called_ = false;  // its turn has come
};

class MemoryLedger final : private EndOfTurn {
 public:
  explicit MemoryLedger(Loop& loop) : loop_(loop) {}
  ~MemoryLedger() { loop_.forget(*this); }
  MemoryLedger(const MemoryLedger&) = delete;
  MemoryLedger& operator=(const MemoryLedger&) = delete;

  // How much may be lent. Without a call there is no bound.
  void set_bound(std::uint64_t bytes);
  std::uint64_t bound() const { return bound_; }
  std::uint64_t held(MemoryUse use) const { return held_[static_cast<std::size_t>(use)]; }
  std::uint64_t held() const;
  // The most that was ever held above the bound of that moment.
  std::uint64_t exceeded() const { return exceeded_; }

  void take(MemoryUse use, std::size_t bytes);
  void give_back(MemoryUse use, std::size_t bytes);
  // `held` of the caller's becomes `bytes`.
  void change(MemoryUse use, std::size_t& held, std::size_t bytes);

  // A large answer has `bytes` by now, none before it begins. False: it has to wait, and on_memory() follows.
  bool may_build(MemoryWaiter& answer, std::size_t bytes);
  // It is built, or not wanted any more. No effect on one that never asked.
  void end_building(MemoryWaiter& answer);

  // What a stream may have untaken and still get more. None: not even who has taken everything gets more.
  std::size_t stream_bytes_max() const;
  // Whether a stream with so much untaken gets more. If not, that counts as giving way.
  bool admits_to_stream(std::size_t untaken_bytes);
  // on_memory() follows once stream_bytes_max() is not none.
  void wait_for_stream(MemoryWaiter& stream) { waiting_streams_.push_back(stream); }

  // What one connection may have untaken before its next requests wait, and what its unfinished requests may hold.
  std::size_t connection_bytes_max() const;
  // Half is lent: some give way already.
  bool is_tight() const { return counted() >= bound_ / 2; }
  // Nearly everything is lent: who holds something for nothing shall not do so for long.
  bool is_short() const { return counted() >= bound_ - bound_ / 4; }
  bool is_full() const { return is_full_beside(0); }
  // The same for somebody who holds `own` of it: what is large for the bound comes through when it is alone.
  bool is_full_beside(std::size_t own) const { return counted() - std::min<std::uint64_t>(own, counted()) >= bound_; }
  // Whether a request that holds `own` may grow to `bytes`.
  bool has_room_for_request(std::size_t own, std::size_t bytes) const;
  // Whether a connection may open one more of very many calls, or one with large headers.
  bool has_room_for_costly_call() const { return !is_full() && held(MemoryUse::requests) < bound_ - bound_ / 3; }
  // Stalled requests should end sooner than usual.
  bool is_short_for_requests() const { return is_short() || held(MemoryUse::requests) >= bound_ / 2; }
  // With large answers in full.
  bool is_exceeded() const { return held() > bound_; }

  bool has_waiting_answer() const { return !waiting_answers_.is_empty(); }
  bool has_waiting_stream() const { return !waiting_streams_.is_empty(); }

  // What connections take by themselves is no loan: they are only counted.
  std::uint64_t connection_count() const { return connection_count_; }
  void add_connection() { ++connection_count_; }
  void remove_connection() { --connection_count_; }

  // How often somebody had to give way, for who tells the operator.
  std::uint64_t given_way_count() const { return given_way_count_; }
  void note_given_way() { ++given_way_count_; }

 private:
  void on_end_of_turn() override;
  std::uint64_t& of(MemoryUse use) { return held_[static_cast<std::size_t>(use)]; }
  std::uint64_t others() const { return held(MemoryUse::streams) + held(MemoryUse::output) + held(MemoryUse::requests); }
  std::uint64_t large() const { return held(MemoryUse::building) + held(MemoryUse::answers); }
  std::uint64_t counted() const;
  bool has_room_for_answers() const;
  bool may_go_beyond() const { return beyond_ == nullptr && held(MemoryUse::answers) == 0; }
  void look_for_waiting();

  Loop& loop_;
  std::uint64_t bound_ = UINT64_MAX;
  std::array<std::uint64_t, kMemoryUseCount> held_{};
  std::uint64_t exceeded_ = 0;
  std::uint64_t given_way_count_ = 0;
  std::uint64_t connection_count_ = 0;
  base::IntrusiveList<MemoryWaiter> waiting_answers_;  // first come, first served
  base::IntrusiveList<MemoryWaiter> waiting_streams_;  // likewise
  const MemoryWaiter* beyond_ = nullptr;               // the answer that may go on whatever is lent
  bool is_asked_ = false;                              // the loop will call
};

}  // namespace io
