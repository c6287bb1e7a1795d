// core/node/request/write_operation.h: proposes one write, and responds with the result of applying it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/node/pool.h"
#include "core/node/request/large_response.h"
#include "core/node/request/log_write.h"

namespace node::inline lockstep_internal {

class WriteOperation final : private LogWrite, private LargeResponseListener {
 public:
  WriteOperation(Context& context, Pool<WriteOperation>& pool) : LogWrite(context), pool_(pool), large_(context, *this) {}

  // Answers the call, now or later, and returns to the pool. `quota_cost`: see LogWrite::propose().
  void start(rpc::UnaryCall& call, std::string_view command, std::uint64_t quota_cost = 0) { propose(call, command, quota_cost); }

 private:
  void applied(rpc::UnaryCall& call, std::string answer) override;
  void abandoned() override { pool_.give_back(*this); }
  void on_large_answer_over() override { pool_.give_back(*this); }

  Pool<WriteOperation>& pool_;
  LargeResponse large_;
};

}  // namespace node
