// core/node/cluster/upgrade_service.h: the gRPC service lockstep.Upgrades, with which an operator finalizes an upgrade.
//
// A member with Config::finalizes_manually claims to support no more than the cluster has, until an operator has finalized its process. Any
// leader waits for every member, so one such member keeps the cluster where it is. Below the floor, the leader waits only for the
// members that respond (founding.h). Nothing about this is stored: after a restart the member waits again, unless the cluster has risen
// by then.
#pragma once

#include "core/api/upgrade.pb.h"
#include "core/node/request/typed_handler.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

class UpgradeService {
 public:
  explicit UpgradeService(Context& context) : status_(context), finalize_(context) {}
  void add_to(rpc::Server& server);

 private:
  template <typename Request>
  class Handler final : public TypedHandler<Request> {
   public:
    using TypedHandler<Request>::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, Request& request) override { respond(this->context_, call, request); }
    bool is_for_learners(const Request& /*request*/) const override { return true; }
    bool is_for_old_clusters() const override { return true; }
    For who_may_call(const Request& /*request*/) const override { return For::admins; }
  };

  static void respond(Context& context, rpc::UnaryCall& call, const lockstep::UpgradeStatusRequest& request);
  static void respond(Context& context, rpc::UnaryCall& call, const lockstep::FinalizeRequest& request);

  Handler<lockstep::UpgradeStatusRequest> status_;
  Handler<lockstep::FinalizeRequest> finalize_;
};

}  // namespace node
