// core/service/recovery/admin_handler.h: serves a method only to administrators, also at a learner.
#pragma once

#include "core/node/request/typed_handler.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

template <typename Owner, typename Request>
class AdminHandler final : public node::TypedHandler<Request> {
 public:
  using Serve = void (Owner::*)(rpc::UnaryCall& call, const Request& request);
  AdminHandler(CallContext& context, Owner& owner, Serve its_serve)
      : node::TypedHandler<Request>(context), owner_(owner), serve_(its_serve) {}

 private:
  void serve(rpc::UnaryCall& call, Request& request) override { (owner_.*serve_)(call, request); }
  bool is_for_learners(const Request& /*request*/) const override { return true; }
  node::For who_may_call(const Request& /*request*/) const override { return node::For::admins; }

  Owner& owner_;
  const Serve serve_;
};

}  // namespace service
