// core/service/recovery/admin_handler.h: serves a method only to administrators, also at a learner.
#pragma once

#include "core/node/request/typed_handler.h"
#include "core/service/request/call_context.h"

namespace service::inline lockstep_internal {

template <typename Owner, typename Request>
class AdminHandler final : public node::TypedHandler<Request> {
 public:
  using Serve = void (Owner::*)(rpc::UnaryCall& call, const Request& request);
  AdminHandler(CallContext& context, Owner& owner, Serve its_serve, bool serves_old_clusters = false)
      : node::TypedHandler<Request>(context), owner_(owner), serve_(its_serve), serves_old_clusters_(serves_old_clusters) {}

 private:
  void serve(rpc::UnaryCall& call, Request& request) override { (owner_.*serve_)(call, request); }
  bool is_for_learners(const Request& /*request*/) const override { return true; }
  bool is_for_old_clusters() const override { return serves_old_clusters_; }
  node::For who_may_call(const Request& /*request*/) const override { return node::For::admins; }

  Owner& owner_;
  const Serve serve_;
  const bool serves_old_clusters_;
};

}  // namespace service
