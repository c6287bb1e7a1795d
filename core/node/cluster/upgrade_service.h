// core/node/cluster/upgrade_service.h: the gRPC service lockstep.Upgrades, with which an operator finalizes an upgrade.
//
// A member with Config::finalizes_manually claims to support no more than the cluster has, until an operator has finalized its process. Any
// leader waits for every member, so one such member keeps the cluster where it is. Below the floor, the leader waits only for the
// members that respond (founding.h). The member that the operator calls finalizes all processes (upgrade_operation.h), so it does not matter
// which of them leads.
//
// Nothing about this is stored: after a restart the member waits again, unless the cluster has risen by then. Another build needs another
// process, so a finalization never carries over to a later upgrade.
#pragma once

#include "core/api/upgrade.pb.h"
#include "core/node/cluster/upgrade_operation.h"
#include "core/node/pool.h"
#include "core/node/request/typed_handler.h"
#include "core/rpc/server.h"

namespace node::inline lockstep_internal {

class UpgradeService {
 public:
  explicit UpgradeService(Context& context) : context_(context), status_(*this), finalize_(*this) {}
  void add_to(rpc::Server& server);

 private:
  template <typename Request>
  class Handler final : public TypedHandler<Request> {
   public:
    explicit Handler(UpgradeService& service) : TypedHandler<Request>(service.context_), service_(service) {}

   private:
    void serve(rpc::UnaryCall& call, Request& request) override { service_.respond(call, request); }
    bool is_for_learners(const Request& /*request*/) const override { return true; }
    bool is_for_old_clusters() const override { return true; }
    For who_may_call(const Request& /*request*/) const override { return For::admins; }

    UpgradeService& service_;
  };

  void respond(rpc::UnaryCall& call, const lockstep::UpgradeStatusRequest& request);
  void respond(rpc::UnaryCall& call, const lockstep::FinalizeRequest& request);

  Context& context_;
  Pool<UpgradeOperation> operations_;
  Handler<lockstep::UpgradeStatusRequest> status_;
  Handler<lockstep::FinalizeRequest> finalize_;
};

}  // namespace node
