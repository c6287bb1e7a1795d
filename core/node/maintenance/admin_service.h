// core/node/maintenance/admin_service.h: the methods of etcdserverpb.Maintenance that every node serves (behaviour reference §8.2).
#pragma once

#include "core/api/maintenance.pb.h"
#include "core/node/maintenance/alarm_list.h"
#include "core/node/maintenance/move_leader_operation.h"
#include "core/node/maintenance/snapshot_operation.h"
#include "core/node/request/typed_handler.h"
#include "core/node/request/write_operation.h"

namespace node::inline lockstep_internal {

class AdminService {
 public:
  AdminService(Context& context, StoreReaderPool& reader_pool)
      : slices_(context.loop),
        alarm_(context),
        status_(context),
        snapshot_(context, reader_pool, slices_, SnapshotContent::backup),
        move_leader_(context) {}

  void add_to(rpc::Server& server);

 private:
  class Alarm final : public TypedHandler<etcdserverpb::AlarmRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::AlarmRequest& request) override;
    For who_may_call(const etcdserverpb::AlarmRequest& request) const override {
      return request.action() == etcdserverpb::AlarmRequest::GET ? For::users : For::admins;
    }
    Pool<AlarmList> lists_;
    Pool<WriteOperation> writes_;
  };

  class Status final : public TypedHandler<etcdserverpb::StatusRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::StatusRequest& request) override;
    For who_may_call(const etcdserverpb::StatusRequest& /*request*/) const override { return For::users; }
    bool is_for_learners(const etcdserverpb::StatusRequest& /*request*/) const override { return true; }
    bool is_for_old_clusters() const override { return true; }
  };

  class MoveLeader final : public TypedHandler<etcdserverpb::MoveLeaderRequest> {
   public:
    using TypedHandler::TypedHandler;

   private:
    void serve(rpc::UnaryCall& call, etcdserverpb::MoveLeaderRequest& request) override;
    For who_may_call(const etcdserverpb::MoveLeaderRequest& /*request*/) const override { return For::admins; }
    Pool<MoveLeaderOperation> operations_;
  };

  SliceQueue slices_;
  Alarm alarm_;
  Status status_;
  SnapshotHandler snapshot_;
  MoveLeader move_leader_;
};

}  // namespace node
