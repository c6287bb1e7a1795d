// core/etcd/request/write_operation.h: proposes one write, and responds with the result of applying it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/etcd/pool.h"
#include "core/etcd/request/large_response.h"
#include "core/etcd/request/log_write.h"

namespace etcd {

class WriteOperation final : private LogWrite, private LargeResponseListener {
 public:
  WriteOperation(ServiceContext& context, Pool<WriteOperation>& pool) : LogWrite(context), pool_(pool), large_(context, *this) {}

  // Answers the call, now or later, and returns to the pool. `quota_cost`: of the request (quota_cost.h).
  void start(rpc::UnaryCall& call, std::string_view command, std::uint64_t quota_cost = 0) { propose(call, command, quota_cost); }

 private:
  void applied(rpc::UnaryCall& call, std::string answer) override;
  void abandoned() override { pool_.give_back(*this); }
  void on_large_answer_over() override { pool_.give_back(*this); }

  Pool<WriteOperation>& pool_;
  LargeResponse large_;
};

}  // namespace etcd
