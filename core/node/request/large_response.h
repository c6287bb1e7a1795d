// core/node/request/large_response.h: sends a response to a write in parts, when it is too large to copy in one turn.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/answer.h"
#include "core/node/request/context.h"
#include "io/loop.h"
#include "io/memory_ledger.h"

namespace node::inline lockstep_internal {

class LargeResponseListener {
 public:
  virtual void on_large_answer_over() = 0;  // the response was sent, or the client disconnected

 protected:
  ~LargeResponseListener() = default;
};

class LargeResponse final : private io::MemoryWaiter, private rpc::CallCancelled {
 public:
  LargeResponse(Context& context, LargeResponseListener& listener) : context_(context), listener_(listener) {}

  // An error response is never large.
  bool is_large(std::string_view answer) const { return answer.size() > context_.tuning.large_answer_bytes && is_ok(answer); }
  // Responds on a later turn, or fails immediately if the member has no memory for the response.
  // Requires: the previous response is finished; is_large(answer); `answer` has the format of answer.h.
  void begin(rpc::UnaryCall& call, std::string answer);

 private:
  void on_end_of_turn();
  void on_memory() override {}  // it never waits
  void on_cancelled() override { finish(); }
  void finish();

  Context& context_;
  LargeResponseListener& listener_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::string answer_;
  std::size_t next_ = 0;  // the bytes before this offset have been copied into parts
  std::vector<std::string> parts_;
  io::EndOfTurn hook_{[this] { on_end_of_turn(); }};
};

}  // namespace node
