// core/service/request/cursor_stream.h: the stream of a cursor (core/service/engine/cursor.h). A running one is in exactly one of these states:
//
//   queued for a slice, in which it runs its handler again and again
//   parked, until a row changes that its handler has read
//   blocked, until its client has read its messages
#pragma once

#include "core/node/pool.h"
#include "core/service/request/stream.h"

namespace service::inline lockstep_internal {

class CursorStream final : public Stream, private node::Sliced, private Waiter {
 public:
  CursorStream(CallContext& context, node::Pool<CursorStream>& pool) : Stream(context), pool_(pool) {}

 private:
  void on_running() override;
  void on_ended() override;
  void on_room() override { context_.slices.add(*this); }
  void on_woken() override { context_.slices.add(*this); }
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }

  node::Pool<CursorStream>& pool_;
};

}  // namespace service
