// core/service/long/long_reads.h: the long reads of one member (docs/decisions/0037-long-reads.md).
//
// A read waits in a queue until a *lane* is free. That has a thread, and takes one read through these stages:
//
//   preparing   The index of keys gets the newest ID of each row. Then the lane freezes the keys, within one turn.
//   pinning     The store writes its rows up to that moment, and opens a snapshot of them.
//   working     A job runs the handler.
//   resting     The call takes the answers. Then a cursor works again, on the same state.
//
// Invariants:
//   - Only advance() frees a lane, and never while it works. So a call may end at any time.
//   - A read that has begun to answer never gets another state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>

#include "core/base/intrusive_list.h"
#include "core/node/request/context.h"
#include "core/service/long/long_runner.h"
#include "core/service/state/machine.h"

namespace service::inline lockstep_internal {

class LongLane;
class LongReads;

// The side of a call. Destroying it cancels the read.
class LongRead final : public base::ListNode<LongRead> {
 public:
  // Call it once the read may see this member's state. `on_ready` runs on a later turn, and must not use the read.
  LongRead(LongReads& reads, LongRequest request, io::Callback on_ready);
  ~LongRead();

  // Returns the next answer, which is neither a wait nor a skip. After null, `on_ready` follows.
  const Answer* front();
  void pop();
  // Whether front() is the first answer.
  bool is_at_first() const { return !has_popped_; }

 private:
  friend class LongLane;
  friend class LongReads;

  // Drops the unread answers.
  void fail(Answer error);

  LongReads& reads_;
  const LongRequest request_;
  const io::Callback on_ready_;
  LongLane* lane_ = nullptr;
  std::deque<Answer> answers_;
  bool has_popped_ = false;
  base::Instant active_at_;  // when it last got or gave an answer
  base::Instant retry_at_;   // it waits for an index until then
};

class LongLane final : private sqlite::RowSnapshotWait, private sqlite::RowWork {
 public:
  LongLane(LongReads& reads, std::size_t number);

  bool is_idle() const { return stage_ == Stage::idle; }
  bool is_preparing() const { return stage_ == Stage::preparing; }
  void begin(LongRead& read);
  // With `is_wanted`, other reads are waiting.
  void advance(bool is_wanted);
  // Ends its read, if it has one.
  void fail(const rpc::Status& why);
  void forget_read();

 private:
  enum class Stage : std::uint8_t { idle, preparing, pinning, working, resting };

  void prepare();
  void freeze();
  void check_limits(bool is_wanted);
  void fail_for(const base::Error& error);
  void take_batch(LongRunner::Batch made);
  void drop_state();

  void on_rows(base::Result<std::unique_ptr<sqlite::RowSnapshot>> rows) override;
  base::Status run(sqlite::Rows& rows) override { return runner_.run(rows); }
  void finished(const base::Status& done) override;

  LongReads& reads_;
  Stage stage_ = Stage::idle;
  LongRead* read_ = nullptr;  // null: it has ended
  LongRunner runner_;
  std::unique_ptr<sqlite::RowSnapshot> snapshot_;  // null before the first job and after the last
  std::uint64_t unshared_before_ = 0;              // Tables::unshared_bytes() when it froze the keys
  std::uint64_t frozen_bytes_ = 0;                 // the memory of those keys
  base::Status status_;                            // of the store
  const std::unique_ptr<io::WorkQueue> queue_;     // destroyed first
};

class LongReads {
 public:
  // Both references outlive it, and it outlives its reads.
  LongReads(node::Context& context, Machine& machine, lockstep::ServiceFactory make_service)
      : context_(context), machine_(machine), make_service_(std::move(make_service)) {}

  // All reads fail with UNAVAILABLE, also later ones. Requires: Context::is_stopping.
  void stop();
  std::size_t running_count() const;
  // Whether a new read would not have to wait for others.
  bool has_room() const;

 private:
  friend class LongLane;
  friend class LongRead;

  void advance();
  LongLane* find_idle_lane();
  void wake(base::Duration delay = {});
  base::Instant now() const { return context_.world.clock.now(); }

  node::Context& context_;
  Machine& machine_;
  const lockstep::ServiceFactory make_service_;
  base::IntrusiveList<LongRead> queue_;
  base::IntrusiveList<LongRead> postponed_;  // in the order of their `retry_at_`
  std::list<LongLane> lanes_;
  base::Instant armed_for_;
  io::Timer timer_{[this] { advance(); }};
};

}  // namespace service
