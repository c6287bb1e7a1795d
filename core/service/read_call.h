// core/service/read_call.h: one call of a read handler.
//
//   idle -> waiting for a read index -> waiting for its slice -> idle
#pragma once

#include <string>
#include <string_view>

#include "core/node/pool.h"
#include "core/node/request/linearizable_read.h"
#include "core/service/call_context.h"

namespace service {

class ReadCall final : private node::ReadIndexWait, private node::Sliced, private rpc::CallCancelled {
 public:
  ReadCall(CallContext& context, node::Pool<ReadCall>& pool) : ReadIndexWait(context), context_(context), pool_(pool) {}

  // Responds on a later turn or at the end of this one, and returns to the pool.
  void start(rpc::UnaryCall& call, std::size_t method, std::string_view request);

 private:
  void on_read_allowed() override;
  void on_read_refused(node::ErrorId why) override;
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override { finish(); }
  rpc::UnaryCall& finish();  // returns to the pool; the caller must end the call

  CallContext& context_;
  node::Pool<ReadCall>& pool_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::size_t method_ = 0;
  std::string request_;
};

}  // namespace service
