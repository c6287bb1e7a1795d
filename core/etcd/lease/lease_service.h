// core/etcd/lease/lease_service.h: the service etcdserverpb.Lease (behaviour reference §5).
#pragma once

#include <cstdint>

#include "core/api/lease.pb.h"
#include "core/etcd/lease/keep_alive.h"
#include "core/etcd/lease/lease_call.h"
#include "core/etcd/lease/lease_list.h"
#include "core/node/pool.h"
#include "core/etcd/request/operations.h"
#include "core/node/request/write_operation.h"

namespace etcd::inline lockstep_internal {

class LeaseService {
 public:
  explicit LeaseService(LeaseContext& context);
  void add_to(rpc::Server& server);
  // For services of this member that are made of it.
  rpc::UnaryHandler& grant() { return grant_; }

 private:
  class Grant final : public TypedHandler<etcdserverpb::LeaseGrantRequest> {
   public:
    Grant(ServiceContext& context, node::Pool<node::WriteOperation>& operations);

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::LeaseGrantRequest& request) override;
    node::For who_may_call(const etcdserverpb::LeaseGrantRequest& /*request*/) const override { return node::For::users; }
    node::Pool<node::WriteOperation>& operations_;
    std::uint64_t next_;  // of the ids that are chosen here
  };

  class Revoke final : public TypedHandler<etcdserverpb::LeaseRevokeRequest> {
   public:
    Revoke(ServiceContext& context, node::Pool<node::WriteOperation>& operations) : TypedHandler(context), operations_(operations) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::LeaseRevokeRequest& request) override;
    node::For who_may_call(const etcdserverpb::LeaseRevokeRequest& /*request*/) const override { return node::For::users; }
    node::Pool<node::WriteOperation>& operations_;
  };

  class TimeToLive final : public TypedHandler<etcdserverpb::LeaseTimeToLiveRequest> {
   public:
    explicit TimeToLive(LeaseContext& context) : TypedHandler(context.context), lease_context_(context) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::LeaseTimeToLiveRequest& request) override;
    node::For who_may_call(const etcdserverpb::LeaseTimeToLiveRequest& /*request*/) const override { return node::For::users; }
    LeaseContext& lease_context_;
    node::Pool<LeaseCall> operations_;
  };

  // Those that this member knows of, which may be behind.
  class List final : public TypedHandler<etcdserverpb::LeaseLeasesRequest> {
   public:
    explicit List(LeaseContext& context) : TypedHandler(context.context), lease_context_(context), slices_(context.context.loop) {}

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::LeaseLeasesRequest& request) override;
    node::For who_may_call(const etcdserverpb::LeaseLeasesRequest& /*request*/) const override { return node::For::users; }
    LeaseContext& lease_context_;
    node::SliceQueue slices_;
    node::Pool<LeaseList> operations_;
  };

  node::Pool<node::WriteOperation> writes_;
  Grant grant_;
  Revoke revoke_;
  KeepAliveHandler keep_alive_;
  TimeToLive time_to_live_;
  List list_;
};

}  // namespace etcd
