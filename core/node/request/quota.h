// core/node/request/quota.h: the storage quota, --quota-backend-bytes (behaviour reference §8.1).
//
// The quota is checked before a command is proposed. The result of applying a command never depends on a member's size, only on the
// replicated alarm. The first refused write raises the NOSPACE alarm for this member, and all members then refuse new data until an
// operator disarms it.
//
// The quota is compared with the pages in use, not with the file size, so a compaction alone frees space. Applied changes that are not yet
// written to pages count with their size in bytes.
//
// All keys are in memory, on every member. So a service's store also counts as full when they need their share of --memory-limit.
#pragma once

#include <cstdint>

#include "core/base/ids.h"
#include "core/base/intrusive_list.h"
#include "core/node/request/context.h"
#include "core/node/request/leadership.h"
#include "core/node/request/reconciler.h"
#include "core/node/request/request_timeouts.h"
#include "core/node/request/room.h"
#include "core/replica/replica.h"
#include "io/loop.h"

namespace node::inline lockstep_internal {

// Base class of a refused write that waits for the alarm. QuotaWait::unlink() cancels the wait.
class QuotaWait : public base::ListNode<QuotaWait> {
 public:
  virtual void on_alarm_settled() = 0;  // the alarm is active, or its outcome is unknown

 protected:
  ~QuotaWait() = default;
};

// The part of the memory limit that is left when the keys have their whole share, and the member is under load.
std::uint64_t spare_memory_bytes(const Config& config);

class Quota final {
 public:
  // `context` outlives it. Requires: the store is open.
  explicit Quota(Context& context);
  Quota(const Quota&) = delete;
  Quota& operator=(const Quota&) = delete;

  // The quota in effect; negative if it is disabled.
  std::int64_t bytes() const { return bytes_; }
  std::uint64_t key_memory_max() const;
  // Checks whether an installed snapshot has replaced the store.
  void on_group();
  // `cost`: quota_cost() of the request.
  bool has_room_for(std::uint64_t cost);
  // Call it after has_room_for() fails. Returns false if there is nothing to wait for: the alarm is active, or cannot be raised now.
  bool raise_alarm(QuotaWait& wait);

  // Raises the alarm as raise_alarm() does, for work that has no client. Returns whether the alarm is in flight.
  bool begin_alarm();
  // What is left if this member adds so many bytes to those in flight.
  Room room_for(std::uint64_t bytes);
  // Call it when the store grows without a request, or by more than the request's size. Raises the alarm shortly if the store has grown
  // beyond its limits. May be called from within the state machine.
  void check_size_soon();

 private:
  void on_end_of_turn();
  void on_timer();
  void choose_quota();
  bool has_key_memory() const { return !limits_keys_ || context_.machine.key_memory_bytes() < key_memory_max(); }
  bool has_key_reserve() const;
  bool has_reserve() const;
  bool is_full_for_a_while() const;
  bool is_alarm_active() const;
  bool propose_alarm();  // false: the replica refused it
  void on_alarm_ended(const Reconciler::Result& result);
  void log_alarm() const;

  Context& context_;
  std::int64_t bytes_ = 0;
  base::StoreGeneration generation_;  // the generation of the store for which the quota was chosen
  bool limits_keys_ = true;           // false: they exceeded their limit before it applied
  std::int64_t checked_size_ = 0;     // the bytes in use at the last check
  base::IntrusiveList<QuotaWait> waiting_;
  Reconciler alarm_{context_, [this](const Reconciler::Result& result) { on_alarm_ended(result); }};
  io::Timer timer_{[this] { on_timer(); }};
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
