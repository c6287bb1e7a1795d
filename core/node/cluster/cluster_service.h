// core/node/cluster/cluster_service.h: the service etcdserverpb.Cluster (behaviour reference §7.3).
#pragma once

#include "core/api/cluster.pb.h"
#include "core/node/cluster/member_operation.h"
#include "core/node/pool.h"
#include "core/node/request/linearizable_read.h"
#include "core/node/request/typed_handler.h"

namespace node::inline lockstep_internal {

MemberChange change_of(const etcdserverpb::MemberAddRequest& request);
MemberChange change_of(const etcdserverpb::MemberRemoveRequest& request);
MemberChange change_of(const etcdserverpb::MemberUpdateRequest& request);
MemberChange change_of(const etcdserverpb::MemberPromoteRequest& request);

class ClusterService {
 public:
  explicit ClusterService(ClusterContext& cluster)
      : member_list_(cluster.context),
        member_add_(cluster, operations_),
        member_remove_(cluster, operations_),
        member_update_(cluster, operations_),
        member_promote_(cluster, operations_) {}
  void add_to(rpc::Server& server);

 private:
  class MemberListOperation final : private LinearizableRead {
   public:
    MemberListOperation(Context& context, Pool<MemberListOperation>& pool) : LinearizableRead(context), pool_(pool) {}
    void start(rpc::UnaryCall& call) { wait(call); }

   private:
    void answer(rpc::UnaryCall& call) override;
    void abandoned() override { pool_.give_back(*this); }
    Pool<MemberListOperation>& pool_;
  };

  class MemberList final : public TypedHandler<etcdserverpb::MemberListRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::MemberListRequest& request) override;
    // Who wants the newest list is looked at when this member has applied what he must see.
    For who_may_call(const etcdserverpb::MemberListRequest& request) const override { return request.linearizable() ? For::any_client : For::users; }
    bool is_for_old_clusters() const override { return true; }
    Pool<MemberListOperation> operations_;
  };

  // One that changes the membership.
  template <typename Request>
  class Change final : public TypedHandler<Request> {
   public:
    Change(ClusterContext& cluster, Pool<MemberOperation>& operations)
        : TypedHandler<Request>(cluster.context), cluster_(cluster), operations_(operations) {}

   private:
    // What is no change anyway is refused before anybody is looked at, as in etcd.
    For who_may_call(const Request& request) const override { return validate(change_of(request)) ? For::any_client : For::admins; }
    void serve(rpc::UnaryCall& call, Request& request) override {
      operations_.take(cluster_, operations_).start(call, change_of(request), AskedBy::client);
    }
    ClusterContext& cluster_;
    Pool<MemberOperation>& operations_;
  };

  Pool<MemberOperation> operations_;
  MemberList member_list_;
  Change<etcdserverpb::MemberAddRequest> member_add_;
  Change<etcdserverpb::MemberRemoveRequest> member_remove_;
  Change<etcdserverpb::MemberUpdateRequest> member_update_;
  Change<etcdserverpb::MemberPromoteRequest> member_promote_;
};

}  // namespace node
