// core/service/request/cursor_stream.h: the stream of a cursor (core/service/engine/cursor.h). A running one is in exactly one of these states:
//
//   queued for a slice, in which it runs its handler again and again
//   parked, until a row changes that its handler has read
//   blocked, until its client has read its messages
//   waiting for cold rows, or for the next messages of its long read
#pragma once

#include <memory>
#include <optional>

#include "core/node/pool.h"
#include "core/service/request/stream.h"

namespace service::inline lockstep_internal {

class CursorStream final : public Stream, private node::Sliced, private Waiter {
 public:
  CursorStream(CallContext& context, node::Pool<CursorStream>& pool) : Stream(context), pool_(pool) {}

 private:
  void on_running() override;
  void on_ended() override;
  void on_room() override { schedule(); }
  void on_woken() override { schedule(); }
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void schedule();
  // Returns null if the stream must wait for cold rows. The result is valid until the next step of any cursor.
  const Answer* take_step(bool may_share, std::optional<Answer>& own);
  void send_long_answers();

  node::Pool<CursorStream>& pool_;
  bool is_running_ = false;
  RowFetch fetch_{context_.limits, [this] { schedule(); }};
  std::unique_ptr<LongRead> long_;
};

}  // namespace service
