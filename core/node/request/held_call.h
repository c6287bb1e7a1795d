// core/node/request/held_call.h: holds a unary call until a read index completes, because this member may not have applied its token's
// login yet (authenticator.h).
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "core/base/mark.h"
#include "core/node/pool.h"
#include "core/node/request/authenticator.h"
#include "core/node/request/linearizable_read.h"

namespace node::inline lockstep_internal {

class HeldCallHandler {
 public:
  // `request` is as in rpc::UnaryHandler::handle().
  virtual void resume_call(rpc::UnaryCall& call, std::string_view request) = 0;

 protected:
  ~HeldCallHandler() = default;
};

class HeldCall final : private LinearizableRead {
 public:
  HeldCall(Context& context, HeldCallHandler& handler, Pool<HeldCall>& pool) : LinearizableRead(context), handler_(handler), pool_(pool) {}
  void start(rpc::UnaryCall& call, std::string_view request) {
    if (context_.held_bytes + request.size() > context_.tuning.held_call_bytes) {
      context_.world.observer.reached(base::Mark::held_call_refused);
      pool_.give_back(*this);
      return call.fail(to_status(ErrorId::request_too_many_requests));
    }
    context_.held_bytes += request.size();
    request_ = request;
    context_.world.observer.reached(base::Mark::call_held_for_token);
    wait(call);
  }

 private:
  void answer(rpc::UnaryCall& call) override {
    const std::string request = finish();
    handler_.resume_call(call, request);
  }
  void abandoned() override { static_cast<void>(finish()); }
  std::string finish() {
    context_.held_bytes -= request_.size();
    pool_.give_back(*this);
    return std::exchange(request_, {});
  }

  HeldCallHandler& handler_;
  Pool<HeldCall>& pool_;
  std::string request_;
};

}  // namespace node
