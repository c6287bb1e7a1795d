// core/etcd/request/large_response.h: the answer to a write that is so large that a turn cannot copy it: the connection gets it in parts.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/etcd/request/service_context.h"
#include "io/loop.h"
#include "io/memory_ledger.h"

namespace etcd {

class LargeResponseListener {
 public:
  virtual void on_large_answer_over() = 0;  // it was given to the client, or he has gone away

 protected:
  ~LargeResponseListener() = default;
};

class LargeResponse final : private io::EndOfTurn, private io::MemoryWaiter, private rpc::CallCancelled {
 public:
  LargeResponse(ServiceContext& context, LargeResponseListener& listener) : context_(context), listener_(listener) {}
  ~LargeResponse() { context_.loop.forget(*this); }

  // A refusal never is.
  bool is_large(const std::string& answer) const {
    return answer.size() > context_.config.tuning.limits.large_answer_bytes && answer.front() == static_cast<char>(rpc::StatusCode::ok);
  }
  // Responds on a later turn, or fails at once if the member has no memory for the response.
  // Requires: the last one is over; is_large(answer), which has answer.h's form.
  void begin(rpc::UnaryCall& call, std::string answer);

 private:
  void on_end_of_turn() override;
  void on_memory() override {}  // it never waits
  void on_cancelled() override { finish(); }
  void finish();

  ServiceContext& context_;
  LargeResponseListener& listener_;
  rpc::UnaryCall* call_ = nullptr;  // null: idle
  std::string answer_;
  std::size_t next_ = 0;  // what comes before is in the parts
  std::vector<std::string> parts_;
};

}  // namespace etcd
