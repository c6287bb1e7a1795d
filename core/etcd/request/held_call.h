// core/etcd/request/held_call.h: holds a unary call until a read index completes, because this member may not have applied its token's
// login yet (callers.h).
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "core/base/mark.h"
#include "core/etcd/pool.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/request/linearizable_read.h"

namespace etcd {

class HeldCallHandler {
 public:
  // `request` is as in rpc::UnaryHandler::handle().
  virtual void go_on(rpc::UnaryCall& call, std::string_view request) = 0;

 protected:
  ~HeldCallHandler() = default;
};

class HeldCall final : private LinearizableRead {
 public:
  HeldCall(ServiceContext& context, HeldCallHandler& handler, Pool<HeldCall>& pool)
      : LinearizableRead(context), handler_(handler), pool_(pool) {}
  void start(rpc::UnaryCall& call, std::string_view request) {
    if (!context_.callers.hold(request.size())) {
      context_.world.observer.reached(base::Mark::held_call_refused);
      pool_.give_back(*this);
      return call.fail(to_status(ErrorId::request_too_many_requests));
    }
    request_ = request;
    context_.world.observer.reached(base::Mark::call_held_for_token);
    wait(call);
  }

 private:
  void answer(rpc::UnaryCall& call) override {
    const std::string request = finish();
    handler_.go_on(call, request);
  }
  void abandoned() override { static_cast<void>(finish()); }
  std::string finish() {
    context_.callers.release(request_.size());
    pool_.give_back(*this);
    return std::exchange(request_, {});
  }

  HeldCallHandler& handler_;
  Pool<HeldCall>& pool_;
  std::string request_;
};

}  // namespace etcd
